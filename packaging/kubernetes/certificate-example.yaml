# For cert-manager, instead of certificates.sh; kustomization.yaml does not include it. It makes an authority for these nodes only, and one
# certificate with the names of all pods. The nodes use each renewed certificate without a restart.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: chronos-self-signed
  namespace: chronos
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: chronos-authority
  namespace: chronos
spec:
  isCA: true
  commonName: chronos nodes
  secretName: chronos-authority
  duration: 87600h
  privateKey:
    algorithm: ECDSA
    size: 256
  issuerRef:
    name: chronos-self-signed
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: chronos
  namespace: chronos
spec:
  ca:
    secretName: chronos-authority
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: chronos-nodes
  namespace: chronos
spec:
  secretName: chronos-tls
  duration: 2160h
  renewBefore: 720h
  commonName: chronos
  usages: ["server auth", "client auth"]
  dnsNames: # two for each pod; add names if you add pods
    - chronos-0
    - chronos-0.chronos-nodes
    - chronos-1
    - chronos-1.chronos-nodes
    - chronos-2
    - chronos-2.chronos-nodes
  privateKey:
    algorithm: ECDSA
    size: 256
  issuerRef:
    name: chronos
