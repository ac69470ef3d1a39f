# Create the secrets first (docs/operation/kubernetes.md), then: kubectl apply -k packaging/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: chronos
resources:
  - namespace.yaml
  - services.yaml
  - statefulset.yaml
  - disruption.yaml
  - network.yaml
configMapGenerator:
  # A changed file gives the ConfigMap a new name, so Kubernetes replaces the pods one by one.
  - name: chronos-config
    files:
      - chronos.yaml
      - start.sh
images:
  # The name and tag of your image.
  - name: chronos
    newName: chronos
    newTag: 0.10.0
