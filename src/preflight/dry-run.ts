// Sends every write of a rollout with `dryRun=All`.

import { type Finding, finding } from '../findings/finding.ts';
import { changedPaths } from '../kube/objects/changed-paths.ts';
import type { Guard } from '../kube/objects/fencing-tokens.ts';
import { addAt } from '../kube/objects/json-patch.ts';
import { type KubeObject, type ObjectCache, objectIn, type Request, refKey, refText } from '../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Watchdog } from '../ports/watchdog.ts';
import type { Workload } from '../ports/workload.ts';
import type { Plan, Target } from '../rollout/model/plan.ts';
import type { WorkloadStage } from '../rollout/model/rollout.ts';
import { weightOnly } from '../rollout/model/traffic.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { claimRequest, withoutMarkTests } from '../rollout/reconciler/fencing.ts';
import { mergeCaches, readAll } from '../rollout/reconciler/observe.ts';
import { madeRefs, sendableDry } from '../rollout/reconciler/router-objects.ts';
import { watchdogCreation } from '../rollout/reconciler/watchdog.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { canonical, type Fields, isFields } from '../util/shape.ts';

/** The fencing token for dry runs. */
export const DRY_TOKEN = 'dry-run';

export interface DryRunInput {
  readonly cluster: Cluster;
  readonly router: TrafficRouter;
  readonly workload: Workload;
  readonly watchdog: Watchdog | null;
  readonly guard: Guard;
  readonly seen: ObjectCache;
  readonly plan: Plan;
}

const stagesOf = ({ target, abilities, steps }: Plan): readonly WorkloadStage[] => [
  ...(target.autoscaler === null ? [] : [{ kind: 'hold-autoscaler' } as const]),
  ...(target.canaryService === null ? [] : [{ kind: 'canary-service' } as const]),
  ...(target.companions.length === 0 ? [] : [{ kind: 'companions' } as const]),
  ...(kindOf(target).updatesStable ? [] : [{ kind: 'pin' } as const]),
  ...(target.preview?.own == null ? [] : [{ kind: 'preview' } as const]),
  { kind: 'canary', replicas: abilities.unit === 'pods' ? 0 : (steps[0]?.canaryReplicas ?? 1) },
  ...(kindOf(target).updatesStable ? [{ kind: 'update-stable' } as const] : []),
];

/** Every kind of write that a rollout makes, as it would be made now: the marks, what is created, the weights, stable's update. */
export const plannedWrites = ({
  router,
  workload,
  watchdog,
  guard,
  seen,
  plan,
}: DryRunInput): { readonly requests: readonly Request[]; readonly findings: readonly Finding[] } => {
  const { target, original, steps } = plan;
  // At weight 0 a selector needs no write.
  const first = target.selectors === undefined ? steps[0] : steps.at(-1);
  const planned = stagesOf(plan).map((stage) => workload.plan(seen, target, stage, guard));
  // The weight of pods is the canary Deployment's size, and there is no such Deployment yet.
  const weights =
    plan.abilities.unit === 'pods' || first === undefined
      ? []
      : [
          router.plan(
            seen,
            target,
            { ...weightOnly(first.weight), cohort: target.preview?.cohort ?? null },
            guard,
            original,
          ),
        ];
  const results = [...planned, ...weights];
  const claims = [...target.routes, ...workload.marked(target)]
    .map((ref) => claimRequest(seen, ref, [guard.holder, guard.wayBack]))
    .filter((request) => request !== null);
  return {
    requests: [
      ...claims,
      ...sendableDry(
        results.flatMap((result) => (result.ok ? result.value : [])),
        seen,
        target,
      ),
      ...watchdogCreation({ router, watchdog, guard }, plan, seen),
    ],
    findings: results.flatMap((result) =>
      result.ok ? [] : [finding('route-write-impossible', 'plan', result.problem)],
    ),
  };
};

/** Others may write between the read and the dry run, and a connection may break: nothing was written, so it is repeated. */
const MAX_ROUNDS = 3;

/** Sends them all with `dryRun=All`: admission, quotas and webhooks refuse here what they would refuse later. */
export const dryRun = async (input: DryRunInput, signal: AbortSignal): Promise<readonly Finding[]> => {
  const { cluster, router, workload, plan } = input;
  let { seen } = input;
  for (let round = 1; ; round += 1) {
    const { findings, isTransient } = await sendDry({ ...input, seen }, signal);
    if (!isTransient || round === MAX_ROUNDS || signal.aborted) return findings;
    const refs = [...router.reads(plan.target), ...madeRefs(plan.target), ...workload.reads(plan.target, true)];
    const fresh = await readAll(cluster, refs, signal);
    if (fresh.kind === 'read') seen = mergeCaches(seen, fresh.seen);
  }
};

/** One round. `isTransient`: it may go otherwise on the next read. */
const sendDry = async (
  input: DryRunInput,
  signal: AbortSignal,
): Promise<{ findings: readonly Finding[]; isTransient: boolean }> => {
  const { requests, findings } = plannedWrites(input);
  const pod = input.workload.samplePod(input.seen, input.plan.target);
  // The checks had to know what becomes of it.
  const isAdmitted = objectIn(input.seen, pod.ref) !== null;
  const unmarked = requests.map((request) => withAnnotations(withoutMarkTests(request, input), input.seen));
  const sent = [...unmarked, ...(isAdmitted ? [] : [pod])];
  const answers = await Promise.all(sent.map((request) => input.cluster.send(request, { dryRun: true, signal })));
  const refused = answers.flatMap((answer, index) => {
    const request = sent[index];
    if (request === undefined || answer.kind === 'ok' || isTakenName(request, answer)) return [];
    return [problemFinding(answer, `${request.verb} ${refText(request.ref)} (dry run)`, input.cluster.server)];
  });
  const isTransient = answers.some(({ kind }) => kind === 'conflict' || kind === 'unreachable' || kind === 'throttled');
  const changed = [...rewrittenTemplate(input, requests, answers), ...rewrittenRoute(input, sent, answers)];
  return { findings: [...findings, ...refused, ...changed], isTransient };
};

/** A weight that is an annotation needs the map that the marks will have made by then. */
const withAnnotations = (request: Request, seen: ObjectCache): Request => {
  const map = '/metadata/annotations';
  const object = objectIn(seen, request.ref);
  if (!Array.isArray(request.body) || object === null || object.metadata.annotations !== undefined) return request;
  const paths = request.body.map((operation) => (isFields(operation) ? String(operation['path']) : ''));
  if (paths.includes(map) || !paths.some((path) => path.startsWith(`${map}/`))) return request;
  return { ...request, body: [addAt(map, {}), ...request.body] };
};

/** The watchdog of the rollout before, which goes with its state: it is replaced when this one is started. */
const isTakenName = (request: Request, answer: CallResult<unknown>): boolean =>
  request.verb === 'create' && request.ref.kind === 'Job' && answer.kind === 'conflict';

/**
 * The API server may answer with something else than what was asked: a webhook rewrites images to a mirror, or adds to
 * every pod template. Stable would then never be seen to run the new version.
 */
const rewrittenTemplate = (
  { seen, plan, workload, guard }: DryRunInput,
  requests: readonly Request[],
  answers: readonly CallResult<KubeObject>[],
): readonly Finding[] => {
  // Where the canary becomes stable, it is what has to be seen to run.
  const stage: WorkloadStage = kindOf(plan.target).updatesStable
    ? { kind: 'update-stable' }
    : { kind: 'canary', replicas: 1 };
  const update = workload.plan(seen, plan.target, stage, guard);
  const [request] = update.ok ? update.value : [];
  const answer = answers[requests.findIndex((one) => canonical(one) === canonical(request))];
  if (request === undefined || answer?.kind !== 'ok') return [];
  const after = mergeCaches(seen, { objects: new Map([[refKey(request.ref), answer.value]]), lists: new Map() });
  const left = workload.plan(after, plan.target, stage, guard);
  if (!left.ok || left.value.length === 0) return [];
  return [
    finding(
      'admission-rewrites-template',
      refText(request.ref),
      `The API server modifies the pod template that promotion would write to ${refText(request.ref)}.`,
      'An admission webhook rewrites images or pod templates. Release the rewritten image or template instead.',
    ),
  ];
};

/**
 * What the router makes, as the API server would answer: a default class for new objects, or a webhook, may have it read by
 * another controller than the user's object.
 */
const rewrittenRoute = (
  { seen, plan, router }: DryRunInput,
  sent: readonly Request[],
  answers: readonly CallResult<KubeObject>[],
): readonly Finding[] => {
  const names = madeRefs(plan.target).map(refKey);
  const made = sent.flatMap(({ verb, ref }, index) => {
    const answer = answers[index];
    const isMade = verb === 'create' && names.includes(refKey(ref)) && answer?.kind === 'ok';
    return isMade ? [[refKey(ref), answer.value] as const] : [];
  });
  const after = mergeCaches(seen, { objects: new Map(made), lists: new Map() });
  const now = made.length === 0 ? null : router.current(after, plan.target, plan.original);
  if (now === null || now.ok) return [];
  return [
    finding(
      'admission-rewrites-route',
      plan.target.routes.map(refText).join(', '),
      `The API server modifies the canary's part of the route: ${now.problem}`,
      'A cluster default or an admission webhook causes this. If the same controller serves both, add the same values to your own route object.',
    ),
  ];
};

/** What a request touches, for the plan: the paths that a patch writes, or the fields of the spec that is created. */
export const fieldsOfRequest = (request: Request): readonly string[] => {
  if (Array.isArray(request.body)) {
    const operations = request.body.filter(isFields);
    return [...new Set(operations.filter((one) => !isScaffold(one)).flatMap((one) => pathsOf(one, operations)))];
  }
  return isFields(request.body) && isFields(request.body['spec'])
    ? Object.keys(request.body['spec']).map((field) => `spec.${field}`)
    : [];
};

const LISTED = 20;

/** Of a part that is replaced whole, after a test of what was there: the places that become different. */
const pathsOf = (operation: Fields, all: readonly Fields[]): readonly string[] => {
  const path = readable(String(operation['path']));
  const before = all.find((one) => one['op'] === 'test' && one['path'] === operation['path']);
  if (!isFields(before?.['value']) || !isFields(operation['value'])) return [path];
  const paths = changedPaths(before['value'], operation['value'], path);
  const more = paths.length - LISTED;
  return more > 0 ? [...paths.slice(0, LISTED), `${path} (${more} more fields)`] : paths;
};

/** `test` operations write nothing, and an empty annotations map only exists to hold the fencing token. */
const isScaffold = (operation: Readonly<Record<string, unknown>>): boolean =>
  operation['op'] === 'test' || /^\/metadata\/(annotations|labels)$/.test(String(operation['path']));

/** `/spec/containers/0/image` as people write it: `spec.containers[0].image`. */
const readable = (pointer: string): string =>
  pointer
    .split('/')
    .slice(1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce(
      (path, part) => (/^\d+$|^-$|[./]/.test(part) ? `${path}[${part}]` : path === '' ? part : `${path}.${part}`),
      '',
    );

interface SampleInput {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

/** With the pod that the API server would create for the canary, as if it had been read. One that is refused is sent again by the dry run, which tells it. */
export const withSamplePod = async (
  { cluster, workload, signal }: SampleInput,
  target: Target,
  seen: ObjectCache,
): Promise<ObjectCache> => {
  const request = workload.samplePod(seen, target);
  const answer = await cluster.send(request, { dryRun: true, signal });
  return answer.kind === 'ok'
    ? mergeCaches(seen, { objects: new Map([[refKey(request.ref), answer.value]]), lists: new Map() })
    : seen;
};
