import { createHash } from 'node:crypto';
import { scheduleAfter } from '../cluster/context.ts';
import type { SandboxCluster } from '../cluster/index.ts';
import { asJson, type KubeObject, type PodTemplate, viewSpec, type WorkloadSpec } from '../cluster/objects.ts';
import { applySandboxMergePatch } from '../cluster/patch.ts';
import { findResourceByKind } from '../cluster/resources.ts';
import { updateStoredObject } from '../cluster/store.ts';

/**
 * A mock of Flagger or Argo Rollouts that releases `shop/checkout` in steps of 20% and 50%. Its analysis fails if an
 * image, an environment variable or a ConfigMap contains `bad50`.
 */
export interface MockRolloutController {
  /** While set, the controller does nothing. */
  isDown: boolean;
  object(): KubeObject;
  /** Returns the object that holds the pod template. */
  holder(): KubeObject;
  stableImage(): string;
}

export const MOCK_STEP_WEIGHTS: readonly number[] = [20, 50];
export const MOCK_STEP_MS = 20_000;

export const getWorkloadTemplate = (object: KubeObject): PodTemplate => viewSpec<WorkloadSpec>(object).template;
export const getTemplateImage = (object: KubeObject): string =>
  getWorkloadTemplate(object).spec.containers[0]?.image ?? '';
export const hasBadMarker = (object: KubeObject): boolean =>
  JSON.stringify(object['data'] ?? getWorkloadTemplate(object).spec).includes('bad50');

export const hashWorkloadTemplate = (object: KubeObject): string => {
  const { metadata, spec } = getWorkloadTemplate(object);
  return createHash('sha256')
    .update(JSON.stringify([metadata?.annotations ?? {}, spec]))
    .digest('hex')
    .slice(0, 8);
};

export const createObjectGetter =
  (cluster: SandboxCluster, apiVersion: string, kind: string, name = 'checkout') =>
  (): KubeObject => {
    const object = cluster.get(apiVersion, kind, 'shop', name);
    if (object === null) throw new Error(`${kind} ${name} does not exist`);
    return object;
  };

export const withMergePatch = (object: object, patch: object): KubeObject =>
  applySandboxMergePatch(asJson(object), asJson(patch)) as unknown as KubeObject;

/** Applies a merge patch to a stored object. A patch with a `status` goes to the status subresource. */
export const patchClusterObject = (
  { context }: SandboxCluster,
  object: KubeObject,
  patch: object,
  manager = 'unknown',
): void => {
  const resource = findResourceByKind(object.apiVersion, object.kind);
  if (resource !== undefined)
    updateStoredObject(context.store, resource, object, withMergePatch(object, patch), {
      statusOnly: 'status' in patch,
      manager,
    });
};

export const reconcilePeriodically = (
  cluster: SandboxCluster,
  ms: number,
  controller: MockRolloutController,
  tick: () => void,
): MockRolloutController => {
  scheduleAfter(cluster.context, ms, () => {
    if (!controller.isDown) tick();
    reconcilePeriodically(cluster, ms, controller, tick);
  });
  return controller;
};
