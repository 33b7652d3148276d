// Validates the Jobs in `checks`.

import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { asKind } from '../kube/objects/built-in.ts';
import { checkJobCreation } from '../kube/objects/check-job.ts';
import { DEPLOYMENT, objectIn, objectRef, POD, type Request, SERVICE } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { JobCheck, PlannedWorkflow } from '../rollout/model/checks.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { jobValues } from '../rollout/reconciler/jobs.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { type Fields, fieldsOf } from '../util/shape.ts';
import type { Preflight } from './preflight.ts';

type Ready = Extract<Preflight, { kind: 'ready' }>;

interface Input {
  readonly spec: Pick<Spec, 'command' | 'jobs' | 'surroundings'>;
  readonly cluster: Cluster;
  readonly cancelled: AbortSignal;
}

/** Dry-runs each Job in `checks`. `command: rollback` skips a Job that cannot run. */
export const withJobs = async (input: Input, checked: Preflight): Promise<Preflight> => {
  const { jobs = [], command, surroundings } = input.spec;
  if (checked.kind !== 'ready' || jobs.length === 0) return checked;
  const found = await Promise.all(jobs.map((job) => findingsOf(input, checked, job)));
  const mistakes = found.flat();
  if (mistakes.length > 0 && command !== 'rollback')
    return { kind: 'rejected', findings: [...checked.findings, ...mistakes] };
  const planned = jobs
    .filter((_, index) => found[index]?.length === 0)
    .map(({ file, withinMs, at }): PlannedWorkflow => ({ file, withinMs, at, ref: '' }));
  const warnings = mistakes.map((one): Finding => ({ ...one, severity: 'warning' }));
  return {
    ...checked,
    plan: { ...checked.plan, workflows: [...(checked.plan.workflows ?? []), ...planned] },
    findings: [...checked.findings, ...withoutAcknowledged(warnings, surroundings.allow)],
  };
};

const templateOf = ({ body }: Request): Fields => fieldsOf(fieldsOf(fieldsOf(body)['spec'])['template']);

const findingsOf = async (input: Input, ready: Ready, job: JobCheck): Promise<readonly Finding[]> => {
  const { target } = ready.plan;
  const values = jobValues(ready.plan, -1);
  const creation = checkJobCreation(job, { target, step: -1, values, stateUid: null });
  const { namespace = target.namespace } = fieldsOf(fieldsOf(job.manifest)['metadata']);
  const selector = selectorOf(ready, fieldsOf(fieldsOf(templateOf(creation)['metadata'])['labels']));
  const empty = (['service', 'preview', 'image'] as const).filter(
    (name) => values[name] === '' && JSON.stringify(job.manifest).includes(`{{${name}}}`),
  );
  return [
    ...empty.map((name) =>
      finding('check-job-placeholder', job.file, `\`{{${name}}}\` has no value in this release.`, WITHOUT[name]),
    ),
    ...(namespace === target.namespace || namespace === '{{namespace}}'
      ? []
      : [
          finding(
            'check-job-namespace',
            job.file,
            `The Job specifies a different namespace, but it would run in ${target.namespace}.`,
            'Remove `metadata.namespace`.',
          ),
        ]),
    ...(selector === null
      ? []
      : [
          finding(
            'check-job-labels',
            job.file,
            `The Job's pods match the app's selector ${selector}, so user traffic could reach the test.`,
            "Change the labels of the Job's pods.",
          ),
        ]),
    ...(await refusals(input, job, creation)),
  ];
};

const WITHOUT = {
  service: 'With this route the canary has no Service of its own. Put the target address in the Job instead.',
  preview: 'Set the `preview` input, or use `{{service}}`.',
  image: 'Set the test image explicitly.',
} as const;

/** The selector of stable or of the canary that these labels match, in words; null: none. */
const selectorOf = ({ plan: { target }, seen }: Ready, labels: Fields): string | null => {
  const service = objectIn(seen, objectRef(SERVICE, target.namespace, target.service ?? ''));
  const deployment = objectIn(seen, objectRef(DEPLOYMENT, target.namespace, target.deployment));
  const found = [
    service && asKind('Service', service).spec?.selector,
    deployment && asKind('Deployment', deployment).spec?.selector?.matchLabels,
  ]
    .flatMap((one) => [one ?? {}, { ...one, ...target.relabel }])
    .map(Object.entries)
    .find((pairs) => pairs.length > 0 && pairs.every(([key, value]) => labels[key] === value));
  return found?.map((pair) => pair.join('=')).join(', ') ?? null;
};

/** The API server accepts a Job even if admission would reject its pods, so one pod is dry-run too, if RBAC allows. */
const refusals = async (
  { cluster, cancelled }: Input,
  { file }: JobCheck,
  creation: Request,
): Promise<readonly Finding[]> => {
  const options = { dryRun: true, signal: cancelled };
  const job = await cluster.send(creation, options);
  if (job.kind !== 'ok') return [problemFinding(job, file, cluster.server)];
  const { namespace, name } = creation.ref;
  const { metadata, spec } = templateOf(creation);
  const body = JSON.stringify({
    apiVersion: POD.apiVersion,
    kind: POD.kind,
    metadata: { ...fieldsOf(metadata), namespace, name },
    spec,
  });
  const pod = await cluster.send(
    { ...creation, ref: objectRef(POD, namespace, name), body: JSON.parse(body) },
    options,
  );
  // Kubernetes' own admission only: a webhook may refuse a pod just because no Job owns it.
  const found =
    pod.kind === 'forbidden' && pod.message.startsWith('pods "') ? problemFinding(pod, file, cluster.server) : null;
  return found?.code === 'refused-by-cluster' ? [found] : [];
};
