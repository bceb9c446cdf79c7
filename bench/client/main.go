// Command client creates pods, patches their status and lists them as fast as a server responds, like a controller
// written in Go. It prints one JSON line per namespace: creates and status patches per second, and milliseconds of
// lists: until the bytes of the first have arrived, and the medians of the later ones until they have arrived and
// until they are decoded, which is the client's cost.
//
//	client -kubeconfig FILE [-pods N] [-workers N] NAMESPACE …
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"
)

const lists = 16

type figures struct {
	Creates float64 `json:"creates"`
	Patches float64 `json:"patches"`
	First   float64 `json:"first"`
	List    float64 `json:"list"`
	Fetch   float64 `json:"fetch"`
}

func main() {
	kubeconfig := flag.String("kubeconfig", "", "the server, as its admin")
	count := flag.Int("pods", 2000, "pods in each namespace")
	workers := flag.Int("workers", 16, "requests at a time")
	flag.Parse()
	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	check(err)
	// The server sets the pace.
	config.QPS = -1
	client, err := kubernetes.NewForConfig(config)
	check(err)
	for _, namespace := range flag.Args() {
		measured, err := measure(context.Background(), client.CoreV1(), namespace, *count, *workers)
		check(err)
		check(json.NewEncoder(os.Stdout).Encode(measured))
	}
}

func measure(ctx context.Context, core typed.CoreV1Interface, namespace string, count, workers int) (figures, error) {
	pods := core.Pods(namespace)
	creates, err := rate(count, workers, func(i int) error {
		_, err := pods.Create(ctx, pod(i), metav1.CreateOptions{})
		return err
	})
	if err != nil {
		return figures{}, err
	}
	patches, err := rate(count, workers, func(i int) error {
		_, err := pods.Patch(ctx, nameOf(i), types.StrategicMergePatchType, status(i), metav1.PatchOptions{}, "status")
		return err
	})
	if err != nil {
		return figures{}, err
	}
	all, fetches := make([]float64, lists), make([]float64, lists)
	for i := range lists {
		// As Pods(namespace).List does it.
		var found corev1.PodList
		begun := time.Now()
		request := core.RESTClient().Get().UseProtobufAsDefaultIfPreferred(true)
		response := request.Namespace(namespace).Resource("pods").Do(ctx)
		fetches[i] = since(begun)
		if err := response.Into(&found); err != nil {
			return figures{}, err
		}
		all[i] = since(begun)
		if len(found.Items) != count {
			return figures{}, fmt.Errorf("a list has %d pods, not %d", len(found.Items), count)
		}
	}
	return figures{Creates: creates, Patches: patches, First: fetches[0], List: median(all[1:]), Fetch: median(fetches[1:])}, nil
}

// since returns milliseconds.
func since(begun time.Time) float64 { return float64(time.Since(begun).Microseconds()) / 1000 }

func median(of []float64) float64 {
	sort.Float64s(of)
	return of[len(of)/2]
}

// rate runs count operations concurrently and returns the operations per second.
func rate(count, workers int, do func(i int) error) (float64, error) {
	var next atomic.Int64
	var group sync.WaitGroup
	failed := make(chan error, workers)
	begun := time.Now()
	for range workers {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < count; i = int(next.Add(1)) - 1 {
				if err := do(i); err != nil {
					failed <- err
					return
				}
			}
		})
	}
	group.Wait()
	select {
	case err := <-failed:
		return 0, err
	default:
		return float64(count) / time.Since(begun).Seconds(), nil
	}
}

func nameOf(i int) string { return fmt.Sprintf("web-%d", i) }

func pod(i int) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: nameOf(i), Labels: map[string]string{"app": "web", "tier": "front"}},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{
			Name:  "web",
			Image: "registry.example.com/web:1.27.3",
			Ports: []corev1.ContainerPort{{Name: "http", ContainerPort: 8080}},
			Env:   []corev1.EnvVar{{Name: "MODE", Value: "production"}},
			Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
				corev1.ResourceCPU:    resource.MustParse("100m"),
				corev1.ResourceMemory: resource.MustParse("128Mi"),
			}},
		}}},
	}
}

// status is what a kubelet reports of a pod that runs.
func status(i int) []byte {
	now := metav1.Now()
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: now}
	running := corev1.ContainerStatus{
		Name: "web", Image: "registry.example.com/web:1.27.3", Ready: true,
		State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}},
	}
	text, err := json.Marshal(map[string]any{"status": corev1.PodStatus{
		Phase: corev1.PodRunning, PodIP: fmt.Sprintf("10.1.%d.%d", i>>8&255, i&255), StartTime: &now,
		Conditions: []corev1.PodCondition{ready}, ContainerStatuses: []corev1.ContainerStatus{running},
	}})
	check(err)
	return text
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
