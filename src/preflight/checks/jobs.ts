// Validates the Jobs in `checks`.

import { sendStrictDryRun } from '../../base/calls/strict-dry-run.ts';
import { withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { type Finding, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import { asBuiltInKind } from '../../base/kube/built-in.ts';
import { buildCheckJobCreateRequest } from '../../base/kube/check-job.ts';
import { DEPLOYMENT, POD, SERVICE, type WriteRequest } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import type { JobCheck, PlannedWorkflow } from '../../base/model/checks.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import { asRecord, type UnknownRecord } from '../../base/util/shape.ts';
import { buildJobValues } from '../../core/rollout/rehearsal.ts';
import type { PreflightResult, ReadyPreflight } from '../preflight.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';

interface JobCheckInput {
  readonly spec: Pick<Spec, 'command' | 'jobChecks' | 'clusterOptions'>;
  readonly cluster: Cluster;
  readonly cancelSignal: AbortSignal;
}

/** Dry-runs each Job in `checks`. `command: rollback` skips a Job that cannot run. */
export const validateAndPlanCheckJobs = async (
  input: JobCheckInput,
  preflight: PreflightResult,
): Promise<PreflightResult> => {
  const { jobChecks = [], command, clusterOptions } = input.spec;
  if (preflight.kind !== 'ready' || jobChecks.length === 0) return preflight;
  const findingsByJob = await Promise.all(jobChecks.map((job) => validateCheckJob(input, preflight, job)));
  const jobFindings = findingsByJob.flat();
  if (jobFindings.length > 0 && command !== 'rollback')
    return { kind: 'rejected', findings: [...preflight.findings, ...jobFindings] };
  const plannedJobs = jobChecks
    .filter((_, index) => findingsByJob[index]?.length === 0)
    .map(({ file, timeoutMs, trigger }): PlannedWorkflow => ({ file, timeoutMs, trigger, ref: '' }));
  const warnings = jobFindings.map((jobFinding): Finding => ({ ...jobFinding, severity: 'warning' }));
  return {
    ...preflight,
    plan: { ...preflight.plan, workflows: [...(preflight.plan.workflows ?? []), ...plannedJobs] },
    findings: [...preflight.findings, ...withoutAllowedWarnings(warnings, clusterOptions.allow)],
  };
};

const getJobPodTemplate = ({ body }: WriteRequest): UnknownRecord =>
  asRecord(asRecord(asRecord(body)['spec'])['template']);

const validateCheckJob = async (
  input: JobCheckInput,
  preflight: ReadyPreflight,
  job: JobCheck,
): Promise<readonly Finding[]> => {
  const { target } = preflight.plan;
  const placeholderValues = buildJobValues(preflight.plan, { step: -1 });
  const options = { target, execution: { step: -1 }, placeholderValues, stateConfigMapUid: null };
  const creation = buildCheckJobCreateRequest(job, options);
  const findings: Finding[] = [];
  const report = reportTo(findings);
  for (const name of ['service', 'preview', 'image'] as const) {
    if (placeholderValues[name] !== '' || !JSON.stringify(job.manifest).includes(`{{${name}}}`)) continue;
    const message = `\`{{${name}}}\` has no value in this release.`;
    report('check-job-placeholder', { where: job.file, message, advice: EMPTY_PLACEHOLDER_ADVICE[name] });
  }
  const { namespace = target.namespace } = asRecord(asRecord(job.manifest)['metadata']);
  if (namespace !== target.namespace && namespace !== '{{namespace}}') {
    const message = `The Job specifies a different namespace, but it would run in ${target.namespace}.`;
    report('check-job-namespace', { where: job.file, message, advice: 'Remove `metadata.namespace`.' });
  }
  const podLabels = asRecord(asRecord(getJobPodTemplate(creation)['metadata'])['labels']);
  const selector = findMatchingAppSelector(preflight, podLabels);
  if (selector !== null) {
    const message = `The Job's pods match the app's selector ${selector}, so user traffic could reach the test.`;
    report('check-job-labels', { where: job.file, message, advice: "Change the labels of the Job's pods." });
  }
  await dryRunCheckJob(input, job, creation, report);
  return findings;
};

const EMPTY_PLACEHOLDER_ADVICE = {
  service: 'With this route the canary has no Service of its own. Put the target address in the Job instead.',
  preview: 'Set the `preview` input, or use `{{service}}`.',
  image: 'Set the test image explicitly.',
} as const;

/**
 * Returns the Service's or Deployment's selector, for stable or the canary, that would select a pod with these labels.
 * The result is `key=value` text, or null if no selector matches.
 */
const findMatchingAppSelector = ({ plan: { target }, cache }: ReadyPreflight, labels: UnknownRecord): string | null => {
  const service = cache.get(createObjectRef(SERVICE, target.namespace, target.service ?? ''));
  const deployment = cache.get(createObjectRef(DEPLOYMENT, target.namespace, target.deployment));
  const matchingSelector = [
    service && asBuiltInKind('Service', service).spec?.selector,
    deployment && asBuiltInKind('Deployment', deployment).spec?.selector?.matchLabels,
  ]
    .flatMap((selector) => [selector ?? {}, { ...selector, ...target.labelOverrides }])
    .map(Object.entries)
    .find((pairs) => pairs.length > 0 && pairs.every(([key, value]) => labels[key] === value));
  return matchingSelector?.map((pair) => pair.join('=')).join(', ') ?? null;
};

/** The API server accepts a Job even if admission would reject its pods, so one pod is dry-run too, if RBAC allows. */
const dryRunCheckJob = async (
  { cluster, cancelSignal }: JobCheckInput,
  { file }: JobCheck,
  creation: WriteRequest,
  report: ReportFinding,
): Promise<void> => {
  const options = { dryRun: true, signal: cancelSignal };
  // Only the pod template is checked, because the action gives the Job a field that old API servers drop.
  const fields = { spec: { template: getJobPodTemplate(creation) } };
  const jobResponse = await sendStrictDryRun(cluster, creation, fields, cancelSignal);
  if (jobResponse.kind !== 'ok') {
    const jobFinding = toApiErrorFinding(jobResponse, file, cluster.server);
    return report(jobFinding.rule, jobFinding);
  }
  const { namespace, name } = creation.ref;
  const { metadata, spec } = getJobPodTemplate(creation);
  const body = JSON.stringify({
    apiVersion: POD.apiVersion,
    kind: POD.kind,
    metadata: { ...asRecord(metadata), namespace, name },
    spec,
  });
  const podResponse = await cluster.send(
    { ...creation, ref: createObjectRef(POD, namespace, name), body: JSON.parse(body) },
    options,
  );
  // A rejection of the Job's sample pod is reported only if it comes from Kubernetes' built-in admission. A webhook may
  // reject the sample just because no Job owns it, and still admit the real pod.
  if (podResponse.kind !== 'forbidden' || !podResponse.message.startsWith('pods "')) return;
  const podFinding = toApiErrorFinding(podResponse, file, cluster.server);
  if (podFinding.code === 'refused-by-cluster') report(podFinding.rule, podFinding);
};
