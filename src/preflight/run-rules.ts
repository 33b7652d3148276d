import { type Finding, finding } from '../findings/finding.ts';
import { type KubeObject, type ListRef, type ObjectCache, type Permission, refKey } from '../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import type { ClusterRule, Situation } from '../ports/rule.ts';
import { mergeCaches } from '../rollout/reconciler/observe.ts';

type Listed = CallResult<readonly KubeObject[]>;

/** Looks for every check, from what was read and from lists of their own. What cannot be read is reported as not checked. */
export const runRules = async (
  cluster: Cluster,
  rules: readonly ClusterRule[],
  situation: Situation,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const required = new Set(rules.flatMap(({ reads }) => reads(situation, cache)).map(refKey));
  const wanted = rules.flatMap(({ reads, optional }) => [
    ...reads(situation, cache),
    ...(optional?.(situation, cache) ?? []),
  ]);
  const unique = [...new Map(wanted.map((ref) => [refKey(ref), ref])).values()];
  const missing = unique.filter((ref) => !cache.lists.has(refKey(ref)));
  const answers = await Promise.all(
    missing.map(async (ref) => ({ ref, answer: await listServed(cluster, ref, signal) })),
  );
  const lists = new Map(
    answers.flatMap(({ ref, answer }) => {
      const listed = listIn(answer);
      return listed === null ? [] : [[refKey(ref), listed] as const];
    }),
  );
  const all = mergeCaches(cache, { objects: new Map(), lists });
  const unread = answers.filter(({ ref, answer }) => required.has(refKey(ref)) && listIn(answer) === null);
  return [...rules.flatMap((rule) => rule.find(situation, all)), ...notChecked(unread)];
};

/**
 * A kind may be served in a different version. A kind that is not served at all still returns 403 without permissions,
 * so discovery decides.
 */
const listServed = async (cluster: Cluster, ref: ListRef, signal: AbortSignal): Promise<Listed> => {
  const answer = await cluster.list(ref, signal);
  if (answer.kind !== 'missing' && answer.kind !== 'forbidden') return answer;
  const versions = await cluster.discover([ref], signal);
  if (versions.kind !== 'ok') return answer;
  const [found = []] = versions.value;
  const [served] = found;
  if (served === undefined) return { kind: 'missing', message: `${ref.plural} are not served` };
  const isOther = answer.kind === 'missing' && !found.includes(ref.apiVersion);
  return isOther ? cluster.list({ ...ref, apiVersion: served }, signal) : answer;
};

/** null: it may be there, and could not be read. A kind that is not served has no objects. */
const listIn = (answer: Listed): readonly KubeObject[] | null =>
  answer.kind === 'ok' ? answer.value : answer.kind === 'missing' ? [] : null;

/**
 * One finding for all unreadable kinds. Leaving an optional permission out of the Role is a choice, so it is a note. It is a
 * warning if a read failed for another reason, or if the canary could run outside stable's network policies.
 */
const notChecked = (unread: readonly { readonly ref: ListRef; readonly answer: Listed }[]): readonly Finding[] => {
  if (unread.length === 0) return [];
  const kinds = [...new Set(unread.map(({ ref }) => ref.kind))].sort().join(', ');
  const reasons = [...new Set(unread.map(({ answer }) => answer.kind))].sort().join(', ');
  const isNote = unread.every(({ ref, answer }) => answer.kind === 'forbidden' && !ref.kind.endsWith('NetworkPolicy'));
  return [
    finding(
      'rbac-unreadable',
      'cluster',
      `Skipped pre-flight checks for kinds that cannot be listed (${reasons}): ${kinds}.`,
      'To run these checks, grant `list` on those kinds. `command: plan` prints the full Role.',
      isNote ? { severity: 'note' } : {},
    ),
  ];
};

export const rulePermissions = (rules: readonly ClusterRule[]): readonly Permission[] =>
  rules.flatMap(({ permissions }) => permissions);
