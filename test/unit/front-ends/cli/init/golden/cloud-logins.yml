- kubernetesUser: canary-rollout-shop
  workflowSteps:
    - uses: aws-actions/configure-aws-credentials@v4
      with:
        role-to-assume: ${{ vars.AWS_ROLE_ARN }}
        aws-region: eu-west-1
        role-duration-seconds: 21600
    - run: aws eks update-kubeconfig --name live
  identityToCreate: an IAM role with 6-hour sessions
  setupCommands:
    - aws eks create-access-entry --region eu-west-1 --cluster-name live --username canary-rollout-shop --principal-arn ROLE_ARN
- kubernetesUser: canary-rollout-shop
  workflowSteps:
    - uses: aws-actions/configure-aws-credentials@v4
      with:
        role-to-assume: ${{ vars.AWS_ROLE_ARN }}
        aws-region: eu-west-1
        role-duration-seconds: 21600
    - run: aws eks update-kubeconfig --name ${{ vars.EKS_CLUSTER }}
  identityToCreate: an IAM role with 6-hour sessions
  setupCommands:
    - aws eks create-access-entry --region eu-west-1 --cluster-name CLUSTER --username canary-rollout-shop --principal-arn ROLE_ARN
- kubernetesUser: canary-rollout-shop@acme-live.iam.gserviceaccount.com
  workflowSteps:
    - uses: google-github-actions/auth@v3
      with:
        workload_identity_provider: ${{ vars.GCP_WORKLOAD_IDENTITY_PROVIDER }}
        service_account: canary-rollout-shop@acme-live.iam.gserviceaccount.com
    - uses: google-github-actions/setup-gcloud@v2
      with:
        install_components: gke-gcloud-auth-plugin
    - run: gcloud container clusters get-credentials live --location europe-west1 --project acme-live
  identityToCreate: a service account canary-rollout-shop@acme-live.iam.gserviceaccount.com
  setupCommands: []
- kubernetesUser: object-id
  workflowSteps:
    - uses: azure/login@v2
      with:
        client-id: ${{ vars.AZURE_CLIENT_ID }}
        tenant-id: ${{ vars.AZURE_TENANT_ID }}
        subscription-id: ${{ vars.AZURE_SUBSCRIPTION_ID }}
    - uses: azure/use-kubelogin@v1
      with:
        kubelogin-version: v0.2.19
    - run: |-
        az aks get-credentials --resource-group "${{ vars.AKS_RESOURCE_GROUP }}" --name ${{ vars.AKS_CLUSTER }}
        kubelogin convert-kubeconfig --login workloadidentity --client-id ${{ vars.AZURE_CLIENT_ID }} --tenant-id ${{ vars.AZURE_TENANT_ID }}
  identityToCreate: a federated credential
  setupCommands: []
