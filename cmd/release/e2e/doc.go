// Package e2e tests the Helm chart, the manifests and the image on a real Kubernetes cluster.
//
// The script run starts a local cluster and runs the tests. They use only kubectl and helm, and only the cluster of the kubeconfig
// that TROUPE_KUBECONFIG names, so they also run on kind or a test cluster. Without that variable they are skipped.
// They never use the current kubectl context. They create namespaces and cluster-wide policies, and one test cordons a node.
// The script kind shows the flags that another cluster needs.
package e2e
