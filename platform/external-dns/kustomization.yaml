# external-dns writes a DNS record for each HTTPRoute with the label homelab/external-dns: "true".
# The steps are in the toolkit's docs/applications/tunnels.md. Not run with Cloudflare.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: external-dns
resources:
  - external-dns.yaml
configMapGenerator:
  - name: zone
    literals:
      - ZONE=example.org  # the whole zone as your provider has it, not a subdomain in it
      # It changes only records with this owner. Each cluster in the zone needs another one.
      - OWNER=homelab
patches:
  # Who has the zone: one of these two lines.
  - {path: cloudflare.yaml, target: {kind: Deployment}}
  #- {path: rfc2136.yaml, target: {kind: Deployment}}
