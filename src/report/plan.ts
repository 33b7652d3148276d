import { markdownTable } from 'markdown-table';
import { allOfPlan } from '../rollout/machine/bypass-traffic.ts';
import { isInPlace } from '../rollout/machine/phases/in-place.ts';
import type { Peak, PlanDetails } from '../rollout/model/outcome.ts';
import type { Plan } from '../rollout/model/plan.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { formatAmount, formatDuration, formatWeight } from '../util/format.ts';
import { type Section, section } from './document.ts';
import { markdownFence } from './escape.ts';
import { controllerLine } from './external/sections.ts';
import { forecastSections } from './forecast.ts';
import { code, type Inline, joined, link, say, toMarkdown } from './inline.ts';
import { metricsSection, providerLines, withProviderText } from './plan-metrics.ts';
import { directScrapeLine, podsPlanLine } from './pod-diagnostics.ts';
import { previewPlanLine } from './preview.ts';
import { findingSections } from './rejected.ts';
import { extraTrafficText, routeNames, versions } from './subject.ts';
import { plannedWorkflows } from './workflows.ts';

/** What `command: plan` tells: steps, duration, queries and limits, what stable's past foretells, every object and field that would be written, rights, peak pods, warnings. */
export const planSections = (details: PlanDetails): readonly (Section | null)[] => [
  section(null, [subject(details.plan)]),
  ...findingSections(details.findings),
  section(null, [stepTable(details.plan)]),
  section(null, [
    `At least ${formatDuration(details.durationMs)} when all is well${details.peak === null ? '' : `, up to ${peakText(details.peak)}`}.`,
    ...providerLines(details.plan, details.durationMs),
    ...policyLines(details.plan),
  ]),
  metricsSection(details.plan),
  ...forecastSections(details.plan, details.foresight),
  section(say`What would be written`, [touchTable(details)]),
  section(say`Rights it needs`, [markdownFence(details.role, 'yaml')]),
  details.watchdogRole === null
    ? null
    : section(say`Rights of the watchdog`, [
        'Its service account needs these; the action never creates them.',
        markdownFence(details.watchdogRole, 'yaml'),
      ]),
];

/** Requests are what the scheduler and quotas count. */
const peakText = ({ pods, cpu, memory }: Peak): string => {
  const requests = [
    ...(cpu === null ? [] : [formatAmount('cpu', cpu)]),
    ...(memory === null ? [] : [formatAmount('memory', memory)]),
  ];
  const asked = requests.length === 0 ? 'which request no CPU or memory' : `which request ${requests.join(' and ')}`;
  return `${pods} pods of stable and canary at a time, ${asked}`;
};

const subject = ({ target, run, fromImages, ...plan }: Plan): string => {
  const { from, to } = versions({ target, run, fromImages, ...plan });
  const parts: Inline[] = [
    say`${code(`${target.namespace}/${target.deployment}`)}`,
    say`${from} → ${to}`,
    say`by ${joined(routeNames(target).map(code), ', ')}`,
  ];
  if (run.url !== null) parts.push(link(`run ${run.id}`, run.url));
  return toMarkdown(joined(parts, ' · '));
};

/** Where it will wait for a person, and who returns the traffic when its runner is lost. */
const policyLines = (plan: Plan): readonly string[] => {
  if (plan.engine !== undefined) return [toMarkdown(controllerLine(plan, plan.engine))];
  const { conduct, steps, watchdog } = plan;
  const { until, holdMs, approval } = conduct;
  const hold = say`${code('resume')} goes on; after ${formatDuration(holdMs)} without it (${code('hold')})`;
  const names = joined(approval.approvers.slice(0, 20).map(code), ', ');
  const who = approval.approvers.length === 0 ? say`whoever may send commands` : names;
  const lines = [
    until?.kind === 'weight'
      ? say`The job ends as ${code('paused')} after the step at ${formatWeight(until.weight)}. ${hold} it is rolled back by whoever looks first.`
      : null,
    until?.kind === 'promotion'
      ? say`The job ends as ${code('paused')} with ${allOfPlan(plan)} on the canary, and stable is yours to update. ${hold}, whoever looks first reads stable: it is finished, returned to, or left to a person.`
      : null,
    steps.some((step) => step.approval)
      ? say`An approval may be given by ${who}, within ${formatDuration(approval.timeoutMs)}; without one it is rolled back.`
      : null,
    directScrapeLine(plan),
    podsPlanLine(plan),
    inPlaceLine(plan),
    previewPlanLine(plan),
    smokeLine(plan),
    ...plannedWorkflows(plan),
    watchdog === null
      ? null
      : say`A Job in the cluster returns the traffic when the run gives no sign of life for ${formatDuration(watchdog.afterMs)}.`,
  ];
  return lines.filter((line) => line !== null).map(toMarkdown);
};

const smokeLine = ({ smoke = [], abilities }: Plan): Inline | null => {
  if (smoke.length === 0) return null;
  const first = abilities.unit === 'requests' ? 'Before its first user, and again at' : 'At';
  return say`${first} each weight, the canary has to answer ${joined(
    smoke.map(({ path }) => code(path)),
    ', ',
  )} (${code('checks')}).`;
};

const inPlaceLine = (plan: Plan): Inline | null => {
  const last = plan.steps.at(-1);
  if (!isInPlace(plan) || last === undefined) return null;
  return say`After the last step stable is updated in place, by its own rolling update, while the canary keeps ${formatWeight(last.weight)} (${code('promote-at: last-step')}).`;
};

const stepTable = (plan: Plan): string => {
  const hasApproval = plan.steps.some(({ approval }) => approval);
  // Who splits the traffic between versions itself says how many pods each has.
  const hasPods = kindOf(plan.target).updatesStable && plan.engine === undefined;
  const rows = plan.steps.map((step, index) => [
    String(index + 1),
    step.asked === step.weight
      ? `${formatWeight(step.weight)}${extraTrafficText(step)}`
      : `${formatWeight(step.asked)} (as ${formatWeight(step.weight)})`,
    formatDuration(step.intervalMs) + withProviderText(plan, index),
    ...(hasPods ? [String(step.canaryReplicas)] : []),
    ...(hasApproval ? [step.approval ? 'needed' : ''] : []),
  ]);
  const header = ['step', 'weight', 'held', ...(hasPods ? ['canary pods'] : []), ...(hasApproval ? ['approval'] : [])];
  return markdownTable([header, ...rows], {
    align: ['r', 'r', 'r', ...(hasPods ? ['r'] : []), ...(hasApproval ? ['l'] : [])],
    alignDelimiters: false,
  });
};

const touchTable = (details: PlanDetails): string =>
  markdownTable(
    [
      ['object', 'what', 'fields'],
      ...details.touches.map(({ object, action, fields }) => [
        toMarkdown(say`${code(object)}`),
        action,
        toMarkdown(joined(fields.map(code), ', ')),
      ]),
    ],
    { align: ['l', 'l', 'l'], alignDelimiters: false },
  );
