// Types the built-in Kubernetes kinds with @kubernetes/client-node, so that a misspelt field does not compile. Custom
// resources, and manifests that the API server has not validated yet, are read with `asRecord`.
import type * as k8s from '@kubernetes/client-node';
import type { KubeObject } from './objects.ts';

/**
 * Converts a model type of @kubernetes/client-node to the read-only JSON shape that the API server sends. The models
 * describe the output of the client's deserialiser, which is not used here: it turns timestamps into `Date` and renames
 * `from` to `_from` (@kubernetes/client-node 2.0.3, src/gen/models/ObjectSerializer.ts).
 */
export type WireFormat<Model> = Model extends Date
  ? string
  : Model extends readonly (infer Item)[]
    ? readonly WireFormat<Item>[]
    : Model extends object
      ? { readonly [Key in keyof Model as Key extends `_${infer Name}` ? Name : Key]: WireFormat<Model[Key]> }
      : Model;

interface ModelsByKind {
  readonly ConfigMap: k8s.V1ConfigMap;
  readonly CronJob: k8s.V1CronJob;
  readonly DaemonSet: k8s.V1DaemonSet;
  readonly Deployment: k8s.V1Deployment;
  readonly EndpointSlice: k8s.V1EndpointSlice;
  readonly Event: k8s.CoreV1Event;
  readonly HorizontalPodAutoscaler: k8s.V2HorizontalPodAutoscaler;
  readonly Ingress: k8s.V1Ingress;
  readonly IngressClass: k8s.V1IngressClass;
  readonly Job: k8s.V1Job;
  readonly Lease: k8s.V1Lease;
  readonly LimitRange: k8s.V1LimitRange;
  readonly Namespace: k8s.V1Namespace;
  readonly NetworkPolicy: k8s.V1NetworkPolicy;
  readonly Node: k8s.V1Node;
  readonly PersistentVolume: k8s.V1PersistentVolume;
  readonly PersistentVolumeClaim: k8s.V1PersistentVolumeClaim;
  readonly Pod: k8s.V1Pod;
  readonly PodDisruptionBudget: k8s.V1PodDisruptionBudget;
  readonly ReplicaSet: k8s.V1ReplicaSet;
  readonly ResourceQuota: k8s.V1ResourceQuota;
  readonly Service: k8s.V1Service;
  readonly ServiceAccount: k8s.V1ServiceAccount;
  readonly StatefulSet: k8s.V1StatefulSet;
}

export type BuiltIn<Kind extends keyof ModelsByKind> = Pick<KubeObject, 'apiVersion' | 'kind' | 'metadata'> &
  Omit<WireFormat<ModelsByKind[Kind]>, 'apiVersion' | 'kind' | 'metadata'>;

/**
 * Casts an object to the type of its kind. Use it only for objects that the API server returned, and so has validated.
 */
export const asBuiltInKind = <Kind extends keyof ModelsByKind>(_kind: Kind, object: KubeObject): BuiltIn<Kind> =>
  object as unknown as BuiltIn<Kind>;

export type PodTemplate = WireFormat<k8s.V1PodTemplateSpec>;
export type PodSpec = WireFormat<k8s.V1PodSpec>;
export type Container = WireFormat<k8s.V1Container>;
export type ContainerStatus = WireFormat<k8s.V1ContainerStatus>;
export type ContainerProbe = WireFormat<k8s.V1Probe>;
export type ServicePort = WireFormat<k8s.V1ServicePort>;
export type IngressBackend = WireFormat<k8s.V1IngressBackend>;
export type IngressRule = WireFormat<k8s.V1IngressRule>;
export type IngressPath = WireFormat<k8s.V1HTTPIngressPath>;
