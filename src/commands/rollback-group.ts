import { createObjectRef, DEPLOYMENT } from '../kube/objects/objects.ts';
import { listNamedDeployments } from '../model/group.ts';
import type { Spec } from '../model/spec.ts';
import type { JobDependencies } from '../rollout/reconciler/context.ts';
import { readReleaseRecord } from '../whole-release/objects/record.ts';

/**
 * Adds the other Deployments of the last release to a rollback. They are rolled back in any case, and must not change
 * without a canary. If stable cannot be read, the spec stays as it is.
 */
export const withGroupOfLastRelease = async (
  spec: Spec,
  namespace: string,
  { cluster, findMemberSettings }: Pick<JobDependencies, 'cluster' | 'findMemberSettings'>,
  signal: AbortSignal,
): Promise<Spec> => {
  if (spec.command !== 'rollback') return spec;
  const stable = await cluster.read(createObjectRef(DEPLOYMENT, namespace, spec.deployment), signal);
  if (stable.kind !== 'ok') return spec;
  const named = listNamedDeployments(spec);
  const others: string[] = [];
  for (const name of readReleaseRecord(stable.value)?.group ?? []) {
    if (named.includes(name) || findMemberSettings?.(name) == null) continue;
    const live = await cluster.read(createObjectRef(DEPLOYMENT, namespace, name), signal);
    if (live.kind !== 'missing') others.push(name);
  }
  return others.length === 0 ? spec : { ...spec, group: [...named, ...others] };
};
