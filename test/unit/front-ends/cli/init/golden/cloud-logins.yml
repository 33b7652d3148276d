- kubernetesUser: canary-rollout-shop
  workflowSteps:
    - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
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
    - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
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
    - uses: google-github-actions/auth@7c6bc770dae815cd3e89ee6cdf493a5fab2cc093 # v3.0.0
      with:
        workload_identity_provider: ${{ vars.GCP_WORKLOAD_IDENTITY_PROVIDER }}
        service_account: canary-rollout-shop@acme-live.iam.gserviceaccount.com
    - uses: google-github-actions/setup-gcloud@aa5489c8933f4cc7a4f7d45035b3b1440c9c10db # v3.0.1
      with:
        install_components: gke-gcloud-auth-plugin
    - run: gcloud container clusters get-credentials live --location europe-west1 --project acme-live
  identityToCreate: a service account canary-rollout-shop@acme-live.iam.gserviceaccount.com
  setupCommands: []
- kubernetesUser: object-id
  workflowSteps:
    - uses: azure/login@f5d393ae46f8fde4be8b75f32e3fc50e654ad0ca # v3.0.1
      with:
        client-id: ${{ vars.AZURE_CLIENT_ID }}
        tenant-id: ${{ vars.AZURE_TENANT_ID }}
        subscription-id: ${{ vars.AZURE_SUBSCRIPTION_ID }}
    - uses: azure/use-kubelogin@0ce7c36141aa27d4934872cf00b0120804c98a29 # v1.3
      with:
        kubelogin-version: v0.2.19
    - run: |-
        az aks get-credentials --resource-group "${{ vars.AKS_RESOURCE_GROUP }}" --name ${{ vars.AKS_CLUSTER }}
        kubelogin convert-kubeconfig --login workloadidentity --client-id ${{ vars.AZURE_CLIENT_ID }} --tenant-id ${{ vars.AZURE_TENANT_ID }}
  identityToCreate: a federated credential
  setupCommands: []
