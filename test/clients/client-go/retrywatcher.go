package main

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
)

var retryWatcherChecks = []check{
	{"retry_watcher_from_before_a_restart", func(ctx context.Context, e *env, namespace string) error {
		return checkRetryWatcher(ctx, e, namespace, e.restart)
	}},
	{"retry_watcher_from_before_much_was_written", func(ctx context.Context, e *env, namespace string) error {
		return checkRetryWatcher(ctx, e, namespace, func() error { return much(ctx, e, namespace) })
	}},
}

// checkRetryWatcher checks that a RetryWatcher from before a disruption either delivers every change or reports that its
// version has expired. It reports only an ERROR event: after the HTTP status 410, it repeats the request forever.
func checkRetryWatcher(ctx context.Context, e *env, namespace string, disrupt func() error) error {
	client := e.typed.CoreV1().ConfigMaps(namespace)
	start, err := client.Create(ctx, configMap("start", nil, nil), metav1.CreateOptions{})
	if err != nil {
		return err
	}
	if _, err := client.Create(ctx, configMap("before", nil, nil), metav1.CreateOptions{}); err != nil {
		return err
	}
	if err := disrupt(); err != nil {
		return err
	}
	if err := eventually(ctx, "a write succeeds", func() error {
		_, err := client.Create(ctx, configMap("after", nil, nil), metav1.CreateOptions{})
		if apierrors.IsAlreadyExists(err) {
			return nil
		}
		return err
	}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	watcher, err := watchtools.NewRetryWatcherWithContext(ctx, start.ResourceVersion, &cache.ListWatch{WatchFuncWithContext: client.Watch})
	if err != nil {
		return err
	}
	defer watcher.Stop()
	sawBefore := false
	for event := range watcher.ResultChan() {
		if event.Type == watch.Error {
			if err := apierrors.FromObject(event.Object); !apierrors.IsResourceExpired(err) {
				return err
			}
			return nil
		}
		switch event.Object.(*corev1.ConfigMap).Name {
		case "before":
			sawBefore = true
		case "after":
			return expect("whether the earlier change was delivered", sawBefore, true)
		}
	}
	return fmt.Errorf("the RetryWatcher delivered neither the changes nor an error: %v", ctx.Err())
}
