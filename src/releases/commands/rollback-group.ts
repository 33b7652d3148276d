import type { Finding } from '../../base/findings/finding.ts';
import { DEPLOYMENT, type KubeObject } from '../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef } from '../../base/kube/refs.ts';
import { listNamedDeployments } from '../../base/model/group.ts';
import { type JobResult, toJobResult } from '../../base/model/outcome.ts';
import { rejectWithFindings } from '../../base/model/rejection.ts';
import type { Spec } from '../../base/model/spec.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { readRecordToUndo } from '../whole-release/record.ts';
import { findTransientApiError, retryDuringApiOutage } from './api-outage.ts';
import type { ReleaseInput } from './release-input.ts';

/** Reads a Deployment. Returns null after a lasting error, such as a missing permission, which pre-flight explains. */
const readDeployment = async (
  { cluster, cancelSignal }: ReleaseInput,
  namespace: string,
  name: string,
): Promise<Result<KubeObject | null, Finding>> => {
  const ref = createObjectRef(DEPLOYMENT, namespace, name);
  const result = await cluster.read(ref, cancelSignal);
  if (result.kind === 'ok') return ok(result.value);
  const isOutage = !cancelSignal.aborted && (result.kind === 'unreachable' || result.kind === 'throttled');
  return isOutage ? problem(toApiErrorFinding(result, formatObjectRef(ref), cluster.server)) : ok(null);
};

const readGroupOfLastRelease = async (input: ReleaseInput, namespace: string): Promise<Result<Spec, Finding>> => {
  const { spec, findMemberSettings } = input;
  const stable = await readDeployment(input, namespace, spec.deployment);
  if (!stable.ok) return stable;
  const named = listNamedDeployments(spec);
  const others: string[] = [];
  for (const name of readRecordToUndo(stable.value)?.group ?? []) {
    if (named.includes(name) || findMemberSettings?.(name) == null) continue;
    const live = await readDeployment(input, namespace, name);
    if (!live.ok) return live;
    if (live.value !== null) others.push(name);
  }
  return ok(others.length === 0 ? spec : { ...spec, groupDeployments: [...named, ...others] });
};

/**
 * Adds the other Deployments of the last release to a rollback. They are rolled back in any case, and must not change
 * without a canary.
 */
export const addGroupOfLastRelease = async (
  input: ReleaseInput,
  namespace: string,
): Promise<Result<Spec, JobResult>> => {
  if (input.spec.command !== 'rollback') return ok(input.spec);
  const readGroup = async (): Promise<Result<Spec, JobResult>> => {
    const spec = await readGroupOfLastRelease(input, namespace);
    if (spec.ok) return spec;
    const subject = { namespace, deployment: input.spec.deployment, images: [] };
    return problem(toJobResult(rejectWithFindings([spec.problem], subject)));
  };
  return retryDuringApiOutage(input, readGroup, (result) => (result.ok ? null : findTransientApiError(result.problem)));
};
