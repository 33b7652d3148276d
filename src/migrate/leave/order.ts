import { HORIZONTAL_POD_AUTOSCALER, type KubeObject, SCALED_OBJECT } from '../../kube/objects/objects.ts';
import { ownerOf, ownerText } from '../../kube/objects/owner.ts';
import type { Result } from '../../util/units.ts';
import { numberAt, type Source, specOf, textAt, titleOf, wholeOf } from '../read/field.ts';
import { isA } from '../read/sources.ts';

export interface Move {
  /**
   * The step's description. It must not contain text from the cluster, because it is written into the script as a
   * comment.
   */
  readonly why: string;
  readonly commands: readonly string[];
}

export interface Order {
  /** The manual tasks before the script is run. `after` lists those that follow it. */
  readonly before: readonly string[];
  /** The steps of the cutover script, in order. */
  readonly moves: readonly Move[];
  readonly after: readonly string[];
}

/** The cutover plan, or the reason why none can be generated. */
export type Leaving = Result<Order, string>;

/** Quotes any text as a single word for a POSIX shell. */
export const word = (text: string): string =>
  /^[\w./=:-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;

export type Named = Pick<Source, 'type' | 'name' | 'namespace'>;

export const kubectlIn = ({ namespace }: Named): string => `kubectl -n ${word(namespace ?? '')}`;

/** The kind includes its API group, because a cluster may have several kinds named `Rollout` or `Canary`. */
export const kubectl = (verb: string, object: Named, ...rest: readonly string[]): string =>
  [kubectlIn(object), verb, word(`${object.type.toLowerCase()}/${object.name}`), ...rest].join(' ');

/** Builds a command substitution that reads these fields from the object when the script runs. */
export const current = (object: Named, ...paths: readonly string[]): string =>
  `$(${kubectl('get', object, '-o', `jsonpath='${paths.map((path) => `{.${path}}`).join(' ')}'`)})`;

export const patch = (object: Named, body: object): string =>
  kubectl('patch', object, `--type=${Array.isArray(body) ? 'json' : 'merge'}`, '-p', word(JSON.stringify(body)));

/**
 * Builds a merge patch in double quotes, so that the shell expands its variables. `json` must not contain text from the
 * cluster.
 */
export const patchWith = (object: Named, json: string): string =>
  kubectl('patch', object, '--type=merge', '-p', `"${json.replaceAll('"', String.raw`\"`)}"`);

/**
 * Builds a command that fails if these fields have changed since they were read. The UID is compared too, which detects
 * a different cluster.
 */
export const unchanged = (source: Source, ...paths: readonly string[]): string => {
  const allPaths = ['metadata.uid', ...paths];
  return `test "${current(source, ...allPaths)}" = ${word(allPaths.map((path) => textAt(wholeOf(source), ...path.split('.'))).join(' '))}`;
};

export const GUARD = 'Stop if this is a different cluster, or if anything changed since the script was generated.';
/** The script waits 30s for proxies to update, which is the default of the `drain` input. */
export const DRAIN = 'sleep 30';

export const started = (deployment: Named): readonly string[] => [
  kubectl('scale', deployment, '--replicas="$replicas"'),
  kubectl('rollout status', deployment, '--timeout=15m'),
];

/** Finds the workload's HPAs and KEDA ScaledObjects. An HPA that KEDA created for a ScaledObject is excluded. */
export const scalersOf = (workload: Named, sources: readonly Source[]): readonly Source[] =>
  sources.filter(
    (source) =>
      isA(source, HORIZONTAL_POD_AUTOSCALER, SCALED_OBJECT) &&
      textAt(specOf(source), 'scaleTargetRef', 'name') === workload.name &&
      workload.type.startsWith(`${textAt(specOf(source), 'scaleTargetRef', 'kind') || 'Deployment'}.`) &&
      textAt(wholeOf(source), 'metadata', 'ownerReferences', 0, 'kind') !== SCALED_OBJECT.kind,
  );

const KEDA_PAUSED_ANNOTATION = 'autoscaling.keda.sh/paused-replicas';

/**
 * Pins the autoscaler to `$replicas`. The new pods are idle until they get traffic, so the autoscaler would otherwise
 * remove them just before it arrives.
 */
export const hold = (autoscaler: Source): string =>
  isA(autoscaler, SCALED_OBJECT)
    ? kubectl('annotate', autoscaler, '--overwrite', `${KEDA_PAUSED_ANNOTATION}="$replicas"`)
    : patchWith(autoscaler, '{"spec":{"minReplicas":$replicas,"maxReplicas":$replicas}}');

/** Builds the commands that unpin the autoscaler, and give it the replica range of `rangeSource`. */
export const free = (autoscaler: Source, rangeSource: Source = autoscaler): readonly string[] => {
  const isKeda = isA(autoscaler, SCALED_OBJECT);
  const keys = isKeda ? ['minReplicaCount', 'maxReplicaCount'] : ['minReplicas', 'maxReplicas'];
  const spec = Object.fromEntries(keys.map((key) => [key, numberAt(specOf(rangeSource), key)]));
  return [
    patch(autoscaler, { spec }),
    ...(isKeda ? [kubectl('annotate', autoscaler, `${KEDA_PAUSED_ANNOTATION}-`)] : []),
  ];
};

/** Syncing must be suspended, because a GitOps tool would recreate the Canary or Rollout during the cutover. */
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
