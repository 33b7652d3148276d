import { nameOf } from '../../github/report-target.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { situationOf, statusOfRelease } from '../../report/clusters.ts';
import { toPlain } from '../../report/inline.ts';
import { isAbandoned, phaseText, stepCell, versionCell } from '../../report/overview.ts';
import type { History, Open, Snapshot } from '../../report/page/snapshot.ts';
import { reasonOf } from '../../report/result.ts';
import { shareOfNew, versionOf } from '../../report/subject.ts';
import type { Outcome, RolloutEntry } from '../../rollout/model/outcome.ts';
import { REASONS } from '../../rollout/model/reason.ts';
import type { ControlSpec } from '../../rollout/model/spec.ts';
import { inBatches } from '../../util/batches.ts';
import type { Ms } from '../../util/units.ts';
import { type Deployment, deploymentOf, isRolledOut } from '../../workloads/deployment/read/shape.ts';
import { stableFinder } from '../records/find-stable.ts';

export interface SnapshotSource {
  /** null: it was not reached. */
  readonly cluster: Cluster | null;
  readonly name: string;
  readonly spec: Pick<ControlSpec, 'namespace' | 'deployment'>;
  readonly now: Ms;
}

type Named = Pick<Open, 'namespace' | 'deployment'>;

const openOf = (entry: RolloutEntry, now: Ms): Open => {
  const { namespace, deployment, rollout, runUrl } = entry;
  const isLost = rollout !== null && isAbandoned(entry);
  const share = rollout === null ? null : shareOfNew(rollout);
  return {
    namespace,
    deployment,
    standing: (rollout === null || isLost ? null : statusOfRelease(situationOf(rollout))) ?? 'halted',
    text: `${isLost ? 'no run drives it; last: ' : ''}${toPlain(phaseText(entry, now))}`,
    runUrl,
    versions: toPlain(versionCell(rollout)),
    percent: share === null ? null : share / 100,
    step: toPlain(stepCell(rollout)),
    savedAt: rollout?.savedAt ?? null,
  };
};

const podsNote = (stable: Deployment): string => {
  if (stable.replicas === 0) return ' (no pods)';
  // A ReplicaSet has no strategy, and no pods of another version.
  const isWhole =
    Object.keys(stable.strategy).length === 0 ? stable.status.ready >= stable.replicas : isRolledOut(stable);
  return isWhole ? '' : ' (not all pods)';
};

const READ_MS = 60_000;

const readStable = async (cluster: Cluster, names: readonly Named[]): Promise<Snapshot['stable']> => {
  const find = stableFinder(cluster, AbortSignal.timeout(READ_MS));
  const each = [...new Map(names.map((one) => [nameOf(one), one])).values()];
  const found = await inBatches(each, async ({ namespace, deployment }): Promise<Snapshot['stable']> => {
    const read = await find(namespace, deployment);
    if (read.kind !== 'ok') return read.kind === 'missing' ? [] : [{ namespace, deployment, version: null }];
    const stable = deploymentOf(read.value);
    const tags = stable.containers.filter(({ list }) => list === 'containers').map(({ image }) => versionOf(image));
    return [{ namespace, deployment, version: `${tags.join(', ')}${podsNote(stable)}` }];
  });
  return found.flat();
};

/** What `status` found in this cluster, and what stable runs there of each Deployment that the page names. */
export const collectSnapshot = async (
  { cluster, name, spec, now }: SnapshotSource,
  outcome: Outcome,
  { history, elsewhere }: { readonly history: History; readonly elsewhere: readonly Named[] },
): Promise<Snapshot> => {
  const namespace = spec.namespace ?? cluster?.defaultNamespace ?? 'default';
  const scope = namespace === '*' ? 'all namespaces' : [namespace, spec.deployment ?? []].flat().join('/');
  const base = { schemaVersion: 1, cluster: name, scope, at: now, history } as const;
  // Not in the words of the failure, which have the server's address: a page may be public.
  if (outcome.kind !== 'accepted' || cluster === null)
    return { ...base, open: null, stable: [], problems: [`${name} was not read. ${REASONS[reasonOf(outcome).code]}`] };
  const open = outcome.rollouts.map((entry) => openOf(entry, now));
  const isAsked = (one: Named): boolean =>
    ['*', one.namespace].includes(namespace) && [null, one.deployment].includes(spec.deployment);
  const stable = await readStable(cluster, [...open, ...elsewhere, ...history.rollouts].filter(isAsked));
  const unread = `Some versions in ${name} were not read; may its account \`get\` \`deployments\`?`;
  return { ...base, open, stable, problems: stable.some(({ version }) => version === null) ? [unread] : [] };
};
