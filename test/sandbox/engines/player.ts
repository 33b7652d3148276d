import { createHash } from 'node:crypto';
import { later } from '../cluster/context.ts';
import type { Cluster } from '../cluster/index.ts';
import { asJson, type KubeObject, type PodTemplate, viewSpec, type WorkloadSpec } from '../cluster/objects.ts';
import { mergePatch } from '../cluster/patch.ts';
import { resourceOfKind } from '../cluster/resources.ts';
import { update } from '../cluster/store.ts';

/** The fields that a controller writes for the app `shop/checkout`, at 20 and 50 %. Its own check fails `bad50`, in an image, a variable or a ConfigMap. */
export interface Player {
  /** While set, it does nothing. */
  isDown: boolean;
  object(): KubeObject;
  /** What has the pod template. */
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
    const found = cluster.get(apiVersion, kind, 'shop', name);
    if (found === null) throw new Error(`${kind} ${name} is not there`);
    return found;
  };

export const merged = (object: object, patch: object): KubeObject =>
  mergePatch(asJson(object), asJson(patch)) as unknown as KubeObject;

/** A merge patch, of the status if it has one. */
export const change = ({ context }: Cluster, object: KubeObject, patch: object, manager = 'unknown'): void => {
  const resource = resourceOfKind(object.apiVersion, object.kind);
  if (resource !== undefined)
    update(context.store, resource, object, merged(object, patch), { statusOnly: 'status' in patch, manager });
};

export const every = (cluster: Cluster, ms: number, player: Player, tick: () => void): Player => {
  later(cluster.context, ms, () => {
    if (!player.isDown) tick();
    every(cluster, ms, player, tick);
  });
  return player;
};
