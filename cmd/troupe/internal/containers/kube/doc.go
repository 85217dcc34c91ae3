// Package kube implements the Kubernetes API calls of the Helm chart's pods:
//
//	start      read the expected ensemble size from the StatefulSet, and generate the quorum secret if the chart could not
//	preStop    leave the ensemble after a scale-down, and otherwise wait until the quorum can spare the server
//	running    on the leader, find the members that a scale-down has left behind
//	restore    stage a validated restore, which an annotation of the StatefulSet commits
//	Helm hook  reconcile the StatefulSet's replicas and volume claim templates, which Helm cannot change by itself
//
// EnsembleRestore drives a restore from the operator's machine, through kubectl.
//
// In a pod, the package needs four verbs on four kinds, so it speaks JSON over HTTP. client-go would double the size of the server's binary.
package kube
