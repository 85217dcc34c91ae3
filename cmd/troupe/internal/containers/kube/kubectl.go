package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
)

// Kubectl runs kubectl on the operator's machine, which brings the operator's credentials and their plugins.
type Kubectl struct {
	Flags []string // for every call, such as --namespace
}

func (k Kubectl) stream(ctx context.Context, in io.Reader, out io.Writer, args ...string) (stderr string, err error) {
	cmd := exec.CommandContext(ctx, "kubectl", slices.Concat(k.Flags, args)...)
	var errs bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, &errs
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("kubectl %s: %w\n%s", strings.Join(args, " "), err, indent(errs.String()))
	}
	return errs.String(), nil
}

func (k Kubectl) run(ctx context.Context, args ...string) error {
	_, err := k.stream(ctx, nil, io.Discard, args...)
	return err
}

// decode runs a command that prints JSON, or nothing.
func (k Kubectl) decode(ctx context.Context, result any, args ...string) error {
	var out bytes.Buffer
	if _, err := k.stream(ctx, nil, &out, args...); err != nil || out.Len() == 0 {
		return err
	}
	if err := json.Unmarshal(out.Bytes(), result); err != nil {
		return fmt.Errorf("kubectl %s: unexpected output: %w", strings.Join(args, " "), err)
	}
	return nil
}

// pods returns the pods of a StatefulSet that exist, whatever their ordinal.
func (k Kubectl) pods(ctx context.Context, set *StatefulSet) ([]pod, error) {
	var selector []string
	for key, value := range set.Spec.Selector.MatchLabels {
		selector = append(selector, key+"="+value)
	}
	var list struct{ Items []pod }
	err := k.decode(ctx, &list, "get", "pods", "--selector="+strings.Join(selector, ","), "--output=json")
	return slices.DeleteFunc(list.Items, func(p pod) bool {
		name, _, ok := splitPodName(p.Metadata.Name)
		return !ok || name != set.Metadata.Name
	}), err
}

func indent(text string) string {
	return "  " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n  ")
}
