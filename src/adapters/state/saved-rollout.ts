import { canRouteAcrossNamespaces } from '../../base/kube/cross-namespace.ts';
import { withEnvValuesHashed } from '../../base/kube/env-digests.ts';
import { getApiGroup, SERVICE } from '../../base/kube/objects.ts';
import { formatObjectRef, type ResourceKind } from '../../base/kube/refs.ts';
import { getStateOwner, listNamedDeployments } from '../../base/model/group.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import type { SavedRollout } from '../../base/ports/state-store.ts';
import { parseStoredRollout, STATE_VERSION } from '../../base/stored/rollout.ts';
import { asRecord, parseJson } from '../../base/util/shape.ts';
import type { Json } from '../../base/util/units.ts';
import { prepareMetricForSaving } from '../../core/analysis/samples.ts';

/**
 * The size limit of the saved state, which is three quarters of a ConfigMap's limit:
 * https://kubernetes.io/docs/concepts/configuration/configmap/#motivation
 */
export const MAX_STATE_BYTES = 768 * 1024;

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
 * Long texts, old commands and old warnings are truncated.
 */
export const serialiseRollout = (
  rollout: Rollout,
  holder: { readonly id: string; readonly runUrl: string | null },
): string => {
  const { plan, analysis, checks, control, record } = rollout;
  const { rolloutId, template } = plan.target;
  const savedTemplate = template === null ? null : withEnvValuesHashed(asRecord(template), rolloutId);
  const bounded = updateRollout(rollout, {
    plan: { ...plan, target: { ...plan.target, template: savedTemplate as Json } },
    analysis: {
      metrics: analysis.metrics.map(prepareMetricForSaving),
      unanalysedPeriods: analysis.unanalysedPeriods.slice(-MAX_LIST_ENTRIES),
    },
    checks: checks.workflows === undefined ? {} : { workflows: checks.workflows.slice(-MAX_LIST_ENTRIES) },
    control: { commands: keepNewestCommands(control.commands) },
    record: {
      warnings: record.warnings.slice(-MAX_LIST_ENTRIES),
      findings: record.findings.slice(-MAX_LIST_ENTRIES),
    },
    effects: { pending: [] },
  });
  const { plan: savedPlan, ...rest } = bounded;
  const restText = JSON.stringify({ schemaVersion: STATE_VERSION, ...rest, holder }, truncateLongStrings);
  return `${restText.slice(0, -1)},"plan":${JSON.stringify(savedPlan)}}`;
};

const truncateLongStrings = (_key: string, value: unknown): unknown =>
  typeof value === 'string' ? value.slice(0, MAX_TEXT_LENGTH) : value;

/**
 * Limits the list of saved commands, dropping first the oldest ones whose annotations have been removed. A command
 * whose annotation is still in the cluster must stay in the list, or it would be applied again.
 */
const keepNewestCommands = (commands: Rollout['control']['commands']): Rollout['control']['commands'] => {
  const surplus = Math.max(0, commands.length - MAX_LIST_ENTRIES);
  const droppedCommands = new Set(commands.filter(({ isAcknowledged }) => isAcknowledged).slice(0, surplus));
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
  const parsed = parseStoredRollout(asRecord(content));
  if (!parsed.ok) return buildUnreadableStateResult(parsed.problem);
  const violation = findWhySavedStateIsNotAllowed(parsed.value, bounds);
  return violation === null ? { kind: 'rollout', rollout: parsed.value } : buildUnreadableStateResult(violation);
};

const buildUnreadableStateResult = (why: string): ParsedRollout => ({ kind: 'unreadable', why });

/**
 * Returns a message if the state refers to objects that this rollout may not touch, or does not match its own plan.
 * Returns null otherwise.
 */
const findWhySavedStateIsNotAllowed = (
  { plan, step, analysis: { metrics } }: Rollout,
  bounds: StateBounds,
): string | null => {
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
  const unexpectedObject = (target.routerObjects ?? []).find(
    (ref) => !bounds.routeKinds.some((kind) => getApiGroup(kind) === getApiGroup(ref)),
  );
  if (unexpectedObject !== undefined) return `the state lists ${formatObjectRef(unexpectedObject)} as a router object`;
  const { autoscaler, hpa, copiedResources, routerObjects = [] } = target;
  const otherRefs = [autoscaler?.ref, hpa?.ref, ...copiedResources.map(({ ref }) => ref), ...routerObjects];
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
