import { createHash } from 'node:crypto';
import { later } from '../cluster/context.ts';
import type { Cluster } from '../cluster/index.ts';
import { asJson, type KubeObject, type PodTemplate, viewSpec, type WorkloadSpec } from '../cluster/objects.ts';
import { mergePatch } from '../cluster/patch.ts';
import { resourceOfKind } from '../cluster/resources.ts';
import { update } from '../cluster/store.ts';

/**
 * A mock of Flagger or Argo Rollouts that releases `shop/checkout` in steps of 20% and 50%. Its analysis fails if an
 * image, an environment variable or a ConfigMap contains `bad50`.
 */
export interface Player {
  /** While set, the controller does nothing. */
  isDown: boolean;
  object(): KubeObject;
  /** Returns the object that holds the pod template. */
  holder(): KubeObject;
  stableImage(): string;
}

export const WEIGHTS: readonly number[] = [20, 50];
export const STEP_MS = 20_000;

export const templateIn = (object: KubeObject): PodTemplate => viewSpec<WorkloadSpec>(object).template;
export const imageIn = (object: KubeObject): string => templateIn(object).spec.containers[0]?.image ?? '';
export const isBad = (object: KubeObject): boolean =>
  JSON.stringify(object['data'] ?? templateIn(object).spec).includes('bad50');

export const hashOf = (object: KubeObject): string => {
  const { metadata, spec } = templateIn(object);
  return createHash('sha256')
    .update(JSON.stringify([metadata?.annotations ?? {}, spec]))
    .digest('hex')
    .slice(0, 8);
};

export const getter =
  (cluster: Cluster, apiVersion: string, kind: string, name = 'checkout') =>
  (): KubeObject => {
    const object = cluster.get(apiVersion, kind, 'shop', name);
    if (object === null) throw new Error(`${kind} ${name} is not there`);
    return object;
  };

export const merged = (object: object, patch: object): KubeObject =>
  mergePatch(asJson(object), asJson(patch)) as unknown as KubeObject;

/** Applies a merge patch to a stored object. A patch with a `status` goes to the status subresource. */
export const change = ({ context }: Cluster, object: KubeObject, patch: object, manager = 'unknown'): void => {
  const resource = resourceOfKind(object.apiVersion, object.kind);
  if (resource !== undefined)
    update(context.store, resource, object, merged(object, patch), { statusOnly: 'status' in patch, manager });
};

export const every = (cluster: Cluster, ms: number, controller: Player, tick: () => void): Player => {
  later(cluster.context, ms, () => {
    if (!controller.isDown) tick();
    every(cluster, ms, controller, tick);
  });
  return controller;
};
