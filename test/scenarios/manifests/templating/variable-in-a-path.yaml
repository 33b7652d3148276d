scenario: a variable within the path of a manifest is told how a workflow writes it
source: https://github.com/Azure/k8s-deploy/issues/278
with:
  image: ghcr.io/acme/web:2
  deployment: web
  manifest: k8s/$STAGE/web.yaml
ends: rejected invalid-config
shows: ['${{ env.STAGE }}']
