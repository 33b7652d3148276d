scenario: an app with a Secrets Store CSI volume and a ReadWriteMany volume is promoted
source: https://github.com/kubernetes-sigs/secrets-store-csi-driver/issues/372
base: [deployment, service, httproute]
users: httproute/web
ends: promoted completed
---
kind: Deployment
spec:
  template:
    spec:
      serviceAccountName: web
      volumes:
        - { name: secrets, csi: { driver: secrets-store.csi.k8s.io, readOnly: true, volumeAttributes: { secretProviderClass: web } } }
        - { name: uploads, persistentVolumeClaim: { claimName: uploads } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: uploads }
spec: { storageClassName: efs, accessModes: [ReadWriteMany], resources: { requests: { storage: 5Gi } } }
status: { phase: Bound, accessModes: [ReadWriteMany] }
