// Warns of objects in a manifest that are not released.
import { type Finding, finding } from '../findings/finding.ts';
import { writtenTemplate } from '../kube/objects/manifest.ts';
import { objectRef } from '../kube/objects/objects.ts';
import { referencesOf } from '../kube/objects/references.ts';
import { writtenPaths } from '../kube/objects/written-paths.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Manifest, ManifestObject } from '../rollout/model/spec.ts';

const MOST_READ = 50;
const MOST_NAMED = 10;

type Compared = { readonly object: ManifestObject; readonly how: 'same' | 'differs' | 'missing' | 'unknown' };

/**
 * Warns about manifest objects that are not released: those that differ from the cluster, then those that could not be
 * compared.
 */
export const checkOthers = async (
  cluster: Cluster,
  namespace: string,
  manifest: Manifest,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const { file, others } = manifest;
  const compared = await Promise.all(
    others.map((object, index) => compare(cluster, namespace, object, index < MOST_READ, signal)),
  );
  const read = referencesOf(writtenTemplate(manifest));
  const stale = compared.filter(
    ({ object, how }) =>
      how === 'differs' && read.some(({ kind, name }) => kind === object.kind && name === object.name),
  );
  return [
    ...staleFindings(file, stale),
    ...leftFindings(
      file,
      compared.filter((one) => !stale.includes(one)),
    ),
  ];
};

/** A checksum in the template makes it a new version, whose pods read the old content all the same. */
const staleFindings = (file: string, stale: readonly Compared[]): readonly Finding[] =>
  stale.length === 0
    ? []
    : [
        finding(
          'manifest-stale-config',
          file,
          `${some(stale.map(nameOf))} in ${file} differs from the cluster. The pods read the old content, so the new content is neither analysed nor released.`,
          'Use `apply` instead of `manifest`, which gives the canary its own copy of the new content (docs/guides/apply.md).',
        ),
      ];

const leftFindings = (file: string, compared: readonly Compared[]): readonly Finding[] => {
  const of = (...hows: readonly Compared['how'][]): readonly string[] =>
    compared.filter(({ how }) => hows.includes(how)).map(nameOf);
  const changed = of('differs', 'missing');
  const unknown = of('unknown');
  if (changed.length + unknown.length === 0) return [];
  const parts = [
    ...(changed.length === 0 ? [] : [`Different from the cluster and not applied: ${some(changed)}.`]),
    ...(unknown.length === 0 ? [] : [`Not compared: ${some(unknown)}.`]),
  ];
  return [
    finding(
      changed.length > 0 ? 'manifest-unreleased-objects' : 'manifest-uncompared-objects',
      file,
      `Only the Deployment in ${file} is released. ${parts.join(' ')}`,
      'To release the whole file, use `apply` instead of `manifest` (docs/guides/apply.md).',
    ),
  ];
};

/** Where the pod template runs already, the rest is all that may have been meant. What cannot be compared is no news then. */
export const checkComparable = async (
  cluster: Cluster,
  namespace: string,
  manifest: Manifest | null,
  signal: AbortSignal,
): Promise<readonly Finding[]> =>
  manifest === null
    ? []
    : (await checkOthers(cluster, namespace, manifest, signal)).filter(
        ({ rule }) => rule !== 'manifest-uncompared-objects',
      );

const compare = async (
  cluster: Cluster,
  namespace: string,
  object: ManifestObject,
  isRead: boolean,
  signal: AbortSignal,
): Promise<Compared> => {
  if (object.content === null || !isRead) return { object, how: 'unknown' };
  // The plurals of the kinds that have content are regular.
  const { apiVersion, kind } = object;
  const type = { apiVersion, kind, plural: `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}` };
  const live = await cluster.read(objectRef(type, object.namespace ?? namespace, object.name), signal);
  if (live.kind === 'missing') return { object, how: 'missing' };
  if (live.kind !== 'ok') return { object, how: 'unknown' };
  const { content } = object;
  // Keys that are gone from the file are gone from a ConfigMap too.
  const members = object.kind === 'ConfigMap' ? ['data', 'binaryData'] : ['spec'];
  const isSame = members.every((member) =>
    object.kind === 'ConfigMap'
      ? sameTexts(live.value[member], content[member])
      : writtenPaths(live.value[member], content[member] ?? {}, member).length === 0,
  );
  return { object, how: isSame ? 'same' : 'differs' };
};

const sameTexts = (live: unknown, written: unknown): boolean =>
  writtenPaths(live ?? {}, written ?? {}, '').length === 0 && writtenPaths(written ?? {}, live ?? {}, '').length === 0;

const nameOf = ({ object: { kind, name, line }, how }: Compared): string =>
  `${kind} ${name} (line ${line}${how === 'missing' ? ', does not exist' : ''})`;

const some = (names: readonly string[]): string =>
  names.length <= MOST_NAMED
    ? names.join(', ')
    : `${names.slice(0, MOST_NAMED).join(', ')}, and ${names.length - MOST_NAMED} more`;
