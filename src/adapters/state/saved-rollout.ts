import { canRouteAcrossNamespaces } from '../../base/kube/objects/cross-namespace.ts';
import { withEnvValuesHashed } from '../../base/kube/objects/env-digests.ts';
import type { ResourceKind } from '../../base/kube/objects/objects.ts';
import { formatObjectRef, getApiGroup, SERVICE } from '../../base/kube/objects/objects.ts';
import { getStateOwner, listNamedDeployments } from '../../base/model/group.ts';
import { type EvidenceStream, type MetricState, type Rollout, rolloutSchema } from '../../base/model/rollout.ts';
import type { SavedRollout } from '../../base/ports/state-store.ts';
import { asRecord, parseJson } from '../../base/util/shape.ts';
import { withoutRecentScrapes } from '../../core/analysis/comparison/comparing.ts';
import { NO_PENDING_SHARE } from '../../core/analysis/metric-state.ts';
import { finaliseOpenDispersionWindows } from '../../core/analysis/service/overdispersion.ts';

/** The size limit of the saved state, which is half of a ConfigMap's limit. */
export const MAX_STATE_BYTES = 512 * 1024;

/**
 * The `schemaVersion` under which a rollout with a header pattern is saved, so that an earlier version of the action
 * refuses it. That version would drop the pattern, and then not recognise its rule in a Contour HTTPProxy. Version 2 is
 * a release of several Deployments.
 */
const HEADER_PATTERN_STATE_VERSION = 3;

type ParsedRollout = Exclude<SavedRollout, { kind: 'reserved' }>;

/** The limits that a saved state must stay within, in addition to its schema, to be accepted for this Deployment. */
export interface StateBounds {
  readonly namespace: string;
  readonly deployment: string;
  /** The kinds of objects that a router may write. */
  readonly routeKinds: readonly ResourceKind[];
}

/**
 * The most commands, warnings or similar entries that are saved in each list. A rollout that gets a command every
 * minute for days must still fit in its ConfigMap.
 */
const MAX_LIST_ENTRIES = 200;
const MAX_TEXT_LENGTH = 4_000;

/**
 * Serialises a rollout for its ConfigMap. Effects in progress are not saved, because a resumed rollout polls again.
 * Neither is the last point read from each metric series, because a resumed rollout drops each series' first sample.
 *
 * Long texts, old commands and old warnings are truncated. If the state is still too large, the charts' data is
 * dropped, then the metrics of the oldest steps, and then the counts by HTTP route.
 */
export const serialiseRollout = (
  rollout: Rollout,
  holder: { readonly id: string; readonly runUrl: string | null },
): string => {
  const { plan, ...rest } = rollout;
  const bounded = {
    ...rest,
    schemaVersion:
      plan.target.preview?.cohort.pattern === undefined ? rest.schemaVersion : HEADER_PATTERN_STATE_VERSION,
    holder,
    open: [],
    metrics: rest.metrics.map(withoutRecentScrapes).map((metric) => ({
      ...metric,
      streams: metric.streams.map(prepareMetricEvidenceForSaving),
      cursors: {},
      lives: {},
      doubts: [],
      unshared: NO_PENDING_SHARE,
    })),
    asked: keepNewestCommands(rest.asked),
    warnings: rest.warnings.slice(-MAX_LIST_ENTRIES),
    ...(rest.findings === undefined ? {} : { findings: rest.findings.slice(-MAX_LIST_ENTRIES) }),
    unwatched: rest.unwatched.slice(-MAX_LIST_ENTRIES),
    ...(rest.workflows === undefined ? {} : { workflows: rest.workflows.slice(-MAX_LIST_ENTRIES) }),
  };
  const stepCount = rest.steps.length;
  const { application, template } = plan.target;
  const savedTemplate =
    application === undefined || template === null ? template : withEnvValuesHashed(asRecord(template));
  const planText = JSON.stringify({ ...plan, target: { ...plan.target, template: savedTemplate } });
  let state = '';
  for (const strippedSteps of [0, Math.floor(stepCount / 2), Math.max(0, stepCount - 1), stepCount]) {
    const steps = rest.steps.map((step, index) => (index < strippedSteps ? { ...step, metrics: [] } : step));
    state = `${JSON.stringify({ ...bounded, steps }, truncateLongStrings).slice(0, -1)},"plan":${planText}}`;
    if (Buffer.byteLength(state) <= MAX_STATE_BYTES) return state;
    if (rest.metrics.some(({ timeline }) => timeline !== undefined))
      return serialiseRollout({ ...rollout, metrics: rest.metrics.map(withoutTimeline) }, holder);
  }
  const hasRoutes = rest.metrics.some(
    ({ counts, responses, latency }) => (counts ?? responses ?? latency) !== undefined,
  );
  return hasRoutes ? serialiseRollout({ ...rollout, metrics: rest.metrics.map(withoutPerRouteCounts) }, holder) : state;
};

const withoutTimeline = ({ timeline: _timeline, ...metric }: MetricState): MetricState => metric;

const withoutPerRouteCounts = ({
  counts: _counts,
  responses: _responses,
  latency: _latency,
  ...metric
}: MetricState): MetricState => metric;

const prepareMetricEvidenceForSaving = (stream: EvidenceStream): EvidenceStream =>
  stream.clumps === undefined ? stream : { ...stream, clumps: finaliseOpenDispersionWindows(stream.clumps) };

const truncateLongStrings = (_key: string, value: unknown): unknown =>
  typeof value === 'string' ? value.slice(0, MAX_TEXT_LENGTH) : value;

/**
 * Limits the list of saved commands, dropping first the oldest ones whose annotations have been removed. A command
 * whose annotation is still in the cluster must stay in the list, or it would be applied again.
 */
const keepNewestCommands = (commands: Rollout['asked']): Rollout['asked'] => {
  const surplus = Math.max(0, commands.length - MAX_LIST_ENTRIES);
  const droppedCommands = new Set(commands.filter(({ acknowledged }) => acknowledged).slice(0, surplus));
  return commands.filter((command) => !droppedCommands.has(command)).slice(-MAX_LIST_ENTRIES);
};

/**
 * Parses a saved state, which anyone with write access to the ConfigMap may have written. The whole state is rejected
 * if it does not match the schema, or refers to objects that this rollout may not touch.
 */
export const deserialiseRollout = (text: string | undefined, bounds: StateBounds): ParsedRollout => {
  if (text === undefined || text === '') return buildUnreadableStateResult('the ConfigMap has no state');
  if (Buffer.byteLength(text) > MAX_STATE_BYTES) return buildUnreadableStateResult('the state exceeds the size limit');
  const content = parseJson(text);
  if (typeof content !== 'object' || content === null)
    return buildUnreadableStateResult('the state is not a JSON object');
  const version = 'schemaVersion' in content ? content.schemaVersion : undefined;
  const hasHeaderPattern = version === HEADER_PATTERN_STATE_VERSION;
  if (typeof version === 'number' && version > 1 && !hasHeaderPattern) {
    return buildUnreadableStateResult(`it was written by a newer version of this action (state version ${version})`);
  }
  const parsed = parseRolloutState(hasHeaderPattern ? { ...content, schemaVersion: 1 } : content);
  if (parsed === null) return buildUnreadableStateResult('the state is nested too deeply');
  if (!parsed.success) {
    const issues = parsed.error.issues
      .slice(0, 3)
      .map((issue) => `${issue.path.join('.') || 'state'}: ${issue.message}`);
    return buildUnreadableStateResult(`the state is invalid (${issues.join('; ')})`);
  }
  const rollout: Rollout = parsed.data;
  const violation = findWhySavedStateIsNotAllowed(rollout, bounds);
  return violation === null ? { kind: 'rollout', rollout } : buildUnreadableStateResult(violation);
};

/** Validates the state against its schema. Returns null if it is nested too deeply for the parser. */
const parseRolloutState = (content: object): ReturnType<typeof rolloutSchema.safeParse> | null => {
  try {
    return rolloutSchema.safeParse(content);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
};

const buildUnreadableStateResult = (why: string): ParsedRollout => ({ kind: 'unreadable', why });

/**
 * Returns a message if the state refers to objects that this rollout may not touch, or does not match its own plan.
 * Returns null otherwise.
 */
const findWhySavedStateIsNotAllowed = ({ plan, step, metrics }: Rollout, bounds: StateBounds): string | null => {
  const { target } = plan;
  if (
    target.namespace !== bounds.namespace ||
    getStateOwner(target) !== bounds.deployment ||
    !listNamedDeployments(target).includes(target.deployment)
  ) {
    return `the state belongs to ${target.namespace}/${target.deployment}`;
  }
  const routeKinds = target.selectors === undefined ? bounds.routeKinds : [SERVICE];
  const route = target.routes.find(
    (ref) =>
      (ref.namespace !== bounds.namespace && !canRouteAcrossNamespaces(ref)) ||
      !routeKinds.some((kind) => isSameGroupAndKind(kind, ref)),
  );
  if (route !== undefined) return `the state lists ${route.kind} ${route.namespace}/${route.name} as a route`;
  const unexpectedObject = (target.made ?? []).find(
    (ref) => !bounds.routeKinds.some((kind) => getApiGroup(kind) === getApiGroup(ref)),
  );
  if (unexpectedObject !== undefined) return `the state lists ${formatObjectRef(unexpectedObject)} as a router object`;
  const { autoscaler, hpa, companions, made = [] } = target;
  const otherRefs = [autoscaler?.ref, hpa?.ref, ...companions.map(({ ref }) => ref), ...made];
  const foreignRef = otherRefs.find((ref) => ref !== undefined && ref.namespace !== bounds.namespace);
  if (foreignRef !== undefined) return `the state lists ${formatObjectRef(foreignRef)}, which is in another namespace`;
  if (step >= plan.steps.length) return 'the state refers to a step that is not in its plan';
  const isPlanned = plan.metrics.every(({ name }, index) => metrics[index]?.name === name);
  return isPlanned && metrics.length === plan.metrics.length ? null : 'the metrics in the state do not match its plan';
};

const isSameGroupAndKind = (a: ResourceKind, b: ResourceKind): boolean =>
  getApiGroup(a) === getApiGroup(b) && a.kind === b.kind && a.plural === b.plural;

/** Describes a rollout's position in a few words, such as `step 2/5 at 10%` or `rolling-back`. */
export const describeRolloutPosition = ({ plan, phase, step }: Rollout): string => {
  const weight = plan.steps[step]?.weight;
  return phase === 'progressing' && weight !== undefined
    ? `step ${step + 1}/${plan.steps.length} at ${weight / 100}%`
    : phase;
};
