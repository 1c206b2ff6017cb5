// One reconcile of Flux's kustomize-controller: apply the manifests on standard input to the cluster of a kubeconfig.
// The options are those that the controller gives its library (internal/controller/kustomization_controller.go).
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const name, group = "kustomize-controller", "kustomize.toolkit.fluxcd.io"

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: flux KUBECONFIG <MANIFESTS")
	}
	cluster := must(client.New(must(clientcmd.BuildConfigFromFlags("", os.Args[1])), client.Options{}))
	manager := ssa.NewResourceManager(cluster, nil, ssa.Owner{Field: name, Group: group})
	objects := must(utils.ReadObjects(os.Stdin))
	manager.SetOwnerLabels(objects, "fleet", "flux-system")

	fmt.Println(must(manager.ApplyAll(context.Background(), objects, ssa.ApplyOptions{
		ExclusionSelector:    map[string]string{group + "/reconcile": "disabled", group + "/ssa": "ignore"},
		IfNotPresentSelector: map[string]string{group + "/ssa": "ifnotpresent"},
		Cleanup: ssa.ApplyCleanupOptions{
			Annotations: []string{"kubectl.kubernetes.io/last-applied-configuration"},
			Exclusions:  map[string]string{group + "/ssa": "merge"},
			FieldManagers: []ssa.FieldManager{
				{Name: "kubectl", OperationType: "Apply"},
				{Name: "kubectl", OperationType: "Update"},
				{Name: "before-first-apply", OperationType: "Update"},
				{Name: name, OperationType: "Update"},
			},
		},
	})))
}
