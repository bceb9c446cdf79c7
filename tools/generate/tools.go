//go:build tools

// Package generate pins the modules that the type table is generated from.
package generate

import (
	_ "k8s.io/api/core/v1"
	_ "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	_ "k8s.io/apimachinery/pkg/apis/meta/v1"
	_ "k8s.io/kube-aggregator/pkg/apis/apiregistration/v1"
	_ "k8s.io/kubernetes/pkg/apis/core"
	_ "k8s.io/pod-security-admission/api"
)
