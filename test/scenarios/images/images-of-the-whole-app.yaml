scenario: a list of images is rejected if no container runs one of them, and the error names that image
source: https://github.com/MicrosoftDocs/azure-devops-docs/issues/11955
base: [deployment, service, httproute]
with:
  image: |
    ghcr.io/acme/web:2
    ghcr.io/acme/billing:2
ends: rejected invalid-config
rules: [image-repository-unknown]
shows: [ghcr.io/acme/billing]
