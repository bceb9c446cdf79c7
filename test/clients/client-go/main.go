// Command client-go tests a Kubernetes API server with the client-go features that operators and controllers use. Each
// check performs an action and verifies the server's result. Any conformant server passes all of them.
//
//	client-go -kubeconfig FILE [-run REGEXP] [-list] [-load]
//
// It prints one line per check, and exits with 1 if any failed. A check that needs the server to be killed and
// restarted writes the line "restart" to standard output and waits for the line "restarted" on standard input.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensions "k8s.io/apiextensions-apiserver/pkg/client/clientset/clientset"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// env is what every check gets.
type env struct {
	config     *rest.Config
	typed      kubernetes.Interface
	dynamic    dynamic.Interface
	metadata   metadata.Interface
	extensions apiextensions.Interface
	wire       *wire
	stdin      *bufio.Scanner
}

// A check verifies one behaviour in its own namespace, and returns an error if it fails.
type check struct {
	name string
	run  func(ctx context.Context, e *env, namespace string) error
}

var checks = [][]check{
	crudChecks, errorChecks, listChecks, patchChecks, applyChecks, conflictChecks, discoveryChecks, scaleChecks,
	identityChecks, podChecks, eventChecks, electionChecks, informerChecks, retryWatcherChecks,
}

func main() {
	kubeconfig := flag.String("kubeconfig", "", "the server, as its admin")
	run := flag.String("run", ".", "only checks whose names match")
	list := flag.Bool("list", false, "print the names of all checks")
	steady := flag.Bool("load", false, "instead of the checks, send requests until standard input ends, and print a report")
	flag.Parse()
	wanted := regexp.MustCompile(*run)
	if *list {
		for _, group := range checks {
			for _, c := range group {
				fmt.Println(c.name)
			}
		}
		return
	}
	e, err := newEnv(*kubeconfig)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if *steady {
		runLoad(e)
		return
	}
	failed, ran := 0, 0
	for _, group := range checks {
		for _, c := range group {
			if !wanted.MatchString(c.name) {
				continue
			}
			ran++
			start := time.Now()
			err := one(e, c)
			took := time.Since(start).Round(time.Millisecond)
			if err != nil {
				failed++
				fmt.Printf("FAIL %s (%s): %v\n", c.name, took, err)
			} else {
				fmt.Printf("ok   %s (%s)\n", c.name, took)
			}
		}
	}
	fmt.Printf("%d checks, %d failed; %s\n", ran, failed, e.wire)
	if failed > 0 || ran == 0 {
		os.Exit(1)
	}
}

func one(e *env, c check) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "check-" + strings.ReplaceAll(c.name, "_", "-") + "-"}}
	namespace, err = e.typed.CoreV1().Namespaces().Create(ctx, namespace, metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("create a namespace: %w", err)
	}
	defer func() {
		_ = e.typed.CoreV1().Namespaces().Delete(context.Background(), namespace.Name, metav1.DeleteOptions{})
	}()
	// Pods are rejected until then. After a server kill, a controller manager reconnects when its reflectors' backoff
	// ends.
	if err := within(ctx, 5*time.Minute, "the default service account", func() error {
		_, err := e.typed.CoreV1().ServiceAccounts(namespace.Name).Get(ctx, "default", metav1.GetOptions{})
		return err
	}); err != nil {
		return err
	}
	return c.run(ctx, e, namespace.Name)
}

func newEnv(kubeconfig string) (*env, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, err
	}
	config.QPS = -1
	w := &wire{bodies: map[string]int{}}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return counted{w, next} })
	e := &env{config: config, wire: w, stdin: bufio.NewScanner(os.Stdin)}
	if e.typed, err = kubernetes.NewForConfig(config); err != nil {
		return nil, err
	}
	if e.dynamic, err = dynamic.NewForConfig(config); err != nil {
		return nil, err
	}
	if e.metadata, err = metadata.NewForConfig(config); err != nil {
		return nil, err
	}
	e.extensions, err = apiextensions.NewForConfig(config)
	return e, err
}

// restart has the server killed and started again on the same address with the same state.
func (e *env) restart() error {
	fmt.Println("restart")
	if !e.stdin.Scan() || e.stdin.Text() != "restarted" {
		return fmt.Errorf("the server was not restarted: %q", e.stdin.Text())
	}
	return nil
}

// wire counts request bodies by media type, which shows that protobuf was really used.
type wire struct {
	mu     sync.Mutex
	bodies map[string]int
	// The number of responses that asked the client to retry later.
	later int
}

type counted struct {
	wire *wire
	next http.RoundTripper
}

func (c counted) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Body != nil {
		c.wire.mu.Lock()
		c.wire.bodies[request.Header.Get("Content-Type")]++
		c.wire.mu.Unlock()
	}
	response, err := c.next.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusTooManyRequests {
		c.wire.mu.Lock()
		c.wire.later++
		c.wire.mu.Unlock()
	}
	return response, err
}

func (w *wire) count(mediaType string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.bodies[mediaType]
}

func (w *wire) String() string {
	return fmt.Sprintf("%d responses 429; request bodies: %d protobuf, %d JSON, %d apply", w.later, w.count("application/vnd.kubernetes.protobuf"),
		w.count("application/json"), w.count("application/apply-patch+yaml"))
}

// eventually polls until look returns no error.
func eventually(ctx context.Context, what string, look func() error) error {
	return within(ctx, 2*time.Minute, what, look)
}

func within(ctx context.Context, limit time.Duration, what string, look func() error) error {
	end := time.Now().Add(limit)
	for {
		err := look()
		if err == nil {
			return nil
		}
		if time.Now().After(end) || ctx.Err() != nil {
			return fmt.Errorf("%s: not after %s: %w", what, limit, err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// all returns the first error.
func all(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// expect is an error unless the two are equal in print.
func expect(what string, got, want any) error {
	if g, w := fmt.Sprintf("%v", got), fmt.Sprintf("%v", want); g != w {
		return fmt.Errorf("%s is %s, not %s", what, g, w)
	}
	return nil
}

// expectRejected returns an error unless the server rejected the request as expected.
func expectRejected(what string, err error, is func(error) bool) error {
	if err == nil {
		return fmt.Errorf("%s: was accepted", what)
	}
	if !is(err) {
		return fmt.Errorf("%s: rejected as %s (%v)", what, apierrors.ReasonForError(err), err)
	}
	return nil
}

// patient is the retry policy for objects that controllers also write.
var patient = wait.Backoff{Steps: 5000, Duration: 5 * time.Millisecond, Factor: 1, Jitter: 1}

func ptr[T any](value T) *T { return &value }
