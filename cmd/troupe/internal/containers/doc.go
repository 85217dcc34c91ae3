// Package containers groups what the binary does in the image and in the Helm chart's pods.
//
//	entrypoint     what a process in a container runs
//	imageconfig    the zoo.cfg, directories and user that follow from the container's variables
//	pod, kube      the chart's hooks and tasks, and their use of the Kubernetes API
package containers
