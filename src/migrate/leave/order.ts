import { HORIZONTAL_POD_AUTOSCALER, type KubeObject, SCALED_OBJECT } from '../../kube/objects/objects.ts';
import { ownerOf, ownerText } from '../../kube/objects/owner.ts';
import type { Result } from '../../util/units.ts';
import { numberAt, type Source, specOf, textAt, titleOf, wholeOf } from '../read/field.ts';
import { isA } from '../read/sources.ts';

export interface Move {
  /** Must not contain text from the cluster, because it is written into the script. */
  readonly why: string;
  readonly commands: readonly string[];
}

export interface Order {
  /** What a person does first, and afterwards. */
  readonly before: readonly string[];
  readonly moves: readonly Move[];
  readonly after: readonly string[];
}

/** The order, or why none can be given now. */
export type Leaving = Result<Order, string>;

/** One word for a POSIX shell, whatever the text. */
export const word = (text: string): string =>
  /^[\w./=:-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;

export type Named = Pick<Source, 'type' | 'name' | 'namespace'>;

export const kubectlIn = ({ namespace }: Named): string => `kubectl -n ${word(namespace ?? '')}`;

/** With the kind's group: a cluster may have several `Rollout` or `Canary`. */
export const kubectl = (verb: string, object: Named, ...rest: readonly string[]): string =>
  [kubectlIn(object), verb, word(`${object.type.toLowerCase()}/${object.name}`), ...rest].join(' ');

/** What the object has at the time that the script runs. */
export const current = (object: Named, ...paths: readonly string[]): string =>
  `$(${kubectl('get', object, '-o', `jsonpath='${paths.map((path) => `{.${path}}`).join(' ')}'`)})`;

export const patch = (object: Named, body: object): string =>
  kubectl('patch', object, `--type=${Array.isArray(body) ? 'json' : 'merge'}`, '-p', word(JSON.stringify(body)));

/** A merge patch of our own text, with variables of the script in it. */
export const patchWith = (object: Named, json: string): string =>
  kubectl('patch', object, '--type=merge', '-p', `"${json.replaceAll('"', String.raw`\"`)}"`);

/** Fails unless these fields are as they were read. The uid tells one cluster from another. */
export const unchanged = (source: Source, ...paths: readonly string[]): string => {
  const all = ['metadata.uid', ...paths];
  return `test "${current(source, ...all)}" = ${word(all.map((path) => textAt(wholeOf(source), ...path.split('.'))).join(' '))}`;
};

export const GUARD = 'Stop if this is a different cluster, or if anything changed since the script was generated.';
/** The default of `drain`. */
export const DRAIN = 'sleep 30';

export const started = (deployment: Named): readonly string[] => [
  kubectl('scale', deployment, '--replicas="$replicas"'),
  kubectl('rollout status', deployment, '--timeout=15m'),
];

/** Not the autoscaler that KEDA makes of a ScaledObject. */
export const scalersOf = (workload: Named, sources: readonly Source[]): readonly Source[] =>
  sources.filter(
    (one) =>
      isA(one, HORIZONTAL_POD_AUTOSCALER, SCALED_OBJECT) &&
      textAt(specOf(one), 'scaleTargetRef', 'name') === workload.name &&
      workload.type.startsWith(`${textAt(specOf(one), 'scaleTargetRef', 'kind') || 'Deployment'}.`) &&
      textAt(wholeOf(one), 'metadata', 'ownerReferences', 0, 'kind') !== SCALED_OBJECT.kind,
  );

const PAUSED = 'autoscaling.keda.sh/paused-replicas';

/** Pods that wait for their traffic are idle: an autoscaler would remove them just before it comes. */
export const hold = (scaler: Source): string =>
  isA(scaler, SCALED_OBJECT)
    ? kubectl('annotate', scaler, '--overwrite', `${PAUSED}="$replicas"`)
    : patchWith(scaler, '{"spec":{"minReplicas":$replicas,"maxReplicas":$replicas}}');

/** With the range of `like`. */
export const free = (scaler: Source, like: Source = scaler): readonly string[] => {
  const isKeda = isA(scaler, SCALED_OBJECT);
  const keys = isKeda ? ['minReplicaCount', 'maxReplicaCount'] : ['minReplicas', 'maxReplicas'];
  const spec = Object.fromEntries(keys.map((key) => [key, numberAt(specOf(like), key)]));
  return [patch(scaler, { spec }), ...(isKeda ? [kubectl('annotate', scaler, `${PAUSED}-`)] : [])];
};

/** A GitOps tool would recreate the controller's resource during the cutover. */
export const ownerNotes = (sources: readonly Source[]): readonly string[] => {
  const owners = sources.flatMap((source) => {
    const owner = ownerOf(source.content as KubeObject, []);
    return owner === null ? [] : [[ownerText(owner), titleOf(source)] as const];
  });
  return [...new Map(owners.toReversed())].map(
    ([owner, title]) =>
      `\`${title}\` is managed by ${owner}. Suspend syncing until your manifests match the cluster after the cutover.`,
  );
};

export const scriptOf = ({ moves }: Order): string =>
  [
    '#!/bin/sh\nset -eux',
    ...moves
      .filter(({ commands }) => commands.length > 0)
      .map(({ why, commands }, index) => [`# ${index + 1}. ${why}`, ...commands].join('\n')),
  ].join('\n\n');
