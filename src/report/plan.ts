import { markdownTable } from 'markdown-table';
import { awaitedProvider, bucketSlack, slackInAll, toldAfter } from '../analysis/providers/planned-buckets.ts';
import { heldAtLeast } from '../analysis/query-windows.ts';
import { rounded } from '../promql/arithmetic.ts';
import { allOfPlan } from '../rollout/machine/bypass-traffic.ts';
import { isInPlace } from '../rollout/machine/phases/in-place.ts';
import type {
  Advice,
  Backtest,
  Cost,
  Detection,
  Forecast,
  Known,
  MetricForecast,
  Remedy,
  Worse,
} from '../rollout/model/forecast.ts';
import type { Peak, PlanDetails } from '../rollout/model/outcome.ts';
import { namesOf } from '../rollout/model/placeholder-names.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Plan, Target } from '../rollout/model/plan.ts';
import { findStableTrafficCause } from '../rollout/model/serving.ts';
import type { CountedSpec, LatencySpec, MeasuredSpec, MetricSpec } from '../rollout/model/spec.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { formatAmount, formatCount, formatDuration, formatNumber, formatRatio, formatWeight } from '../util/format.ts';
import type { Arm, Ms } from '../util/units.ts';
import { applicationSection } from './application.ts';
import { type Section, section } from './document.ts';
import { cut, markdownFence } from './escape.ts';
import { controllerLine } from './external/sections.ts';
import { code, type Inline, joined, link, say, strong, toMarkdown } from './inline.ts';
import { loadPlanLine } from './load.ts';
import { measured } from './numbers.ts';
import { directScrapeLine, podsPlanLine } from './pod-diagnostics.ts';
import { previewPlanLine } from './preview.ts';
import { isPromql, queriesOf } from './queries.ts';
import { findingSections } from './rejected.ts';
import { extraTrafficText, routeNames, versions } from './subject.ts';
import { plannedWorkflows } from './workflows.ts';

/** More metrics than fit a comment's width are reported in sentences only. */
const COLUMNS = 4;
const LISTED = 20;
const NAME_LIMIT = 60;

type KnownMetric = MetricForecast & Known;
type UnknownMetric = Exclude<MetricForecast, Known>;

const isKnown = (metric: MetricForecast): metric is KnownMetric => metric.kind === 'known';

/** The forecast from stable's history: false positives, what each step can detect, what a total failure costs, what would be better. */
const forecastSections = (plan: Plan, foresight: Forecast | null): readonly (Section | null)[] => {
  if (foresight === null) return [];
  const known = foresight.metrics.filter(isKnown);
  const past = pastText(Math.max(0, ...known.map(({ ms }) => ms)));
  const title = known.length === 0 ? say`No history to forecast from` : say`Forecast from the last ${past} of stable`;
  const left = foresight.metrics.length - LISTED;
  const lines: readonly Inline[] = [
    ...(foresight.placebo === null ? [] : backtestLines(foresight.placebo, known)),
    ...foresight.metrics.slice(0, LISTED).map((metric) => metricLine(metric, foresight)),
    ...(left > 0 ? [say`${left} more metrics are not listed.`] : []),
  ];
  return [
    section(null, [
      toMarkdown(strong(title)),
      lines.map((line) => `- ${toMarkdown(line)}`).join('\n'),
      ...(known.length === 0 ? [] : [sightTable(known), legend(known)]),
      foresight.advice.map((one) => `💡 ${toMarkdown(adviceLine(plan, one))}`).join('\n\n'),
    ]),
  ];
};

// --- false alarms -----------------------------------------------------------------

const backtestLines = (placebo: Backtest, known: readonly KnownMetric[]): readonly Inline[] => {
  if (placebo.kind === 'impossible')
    return [
      placebo.why === 'pods'
        ? say`No backtest: it compares stable's pods with each other, but stable has one pod or its series have no ${code('pod')} label.`
        : say`No backtest: the history has no period as long as the rollout with traffic on two pods.`,
    ];
  const { releases, rolledBack, held, pods, windowMs } = placebo;
  const how = `each of ${pods} pods in turn as the canary, for ${formatDuration(windowMs)} at a time`;
  const isTooMany = 30 * rolledBack > releases;
  const result = say`${rolledBack} of ${formatCount(releases)} A/A runs would have been rolled back`;
  const rolled = isTooMany ? say`${strong(result)} (more than 1 in 30)` : result;
  const few = releases < 30 ? say` That is too few runs to confirm a false positive rate below 1 in 30.` : say``;
  const loud = Object.entries(placebo.byMetric).filter(([, count]) => count > 0);
  const dry = new Set(known.filter(({ dryRun }) => dryRun).map(({ name }) => name));
  const who = loud.map(([name, count]) => say`${code(name)} in ${count}${dry.has(name) ? ' (dry run)' : ''}`);
  const against = who.length === 0 ? say`` : say` Failed metrics: ${joined(who, ', ')}.`;
  return [
    say`${isTooMany ? '⚠️ ' : ''}Backtest: ${rolled}, and ${held} more held temporarily (${how}).${against}${few}`,
    ...(isTooMany ? [remedyLine(placebo.remedies, known)] : []),
  ];
};

const remedyLine = (remedies: readonly Remedy[], known: readonly KnownMetric[]): Inline => {
  if (remedies.length === 0)
    return say`No tested setting brings that below 1 in 30, because failure rates differ too much between pods. Set ${code('dry-run: true')} on the metric until they even out.`;
  const tried = remedies.map((remedy) => say`${remedyText(remedy, known)} (${remedy.rolledBack} rolled back)`);
  return say`Settings that would have helped: ${joined(tried, '; ')}.`;
};

const remedyText = (remedy: Remedy, known: readonly KnownMetric[]): Inline => {
  if (remedy.kind === 'strict') return say`${code('odds: strict')}`;
  if (remedy.kind === 'floor') return say`${code(`floor: ${percentText(remedy.floor)}`)} for ${code(remedy.metric)}`;
  const found = known.find(({ name }) => name === remedy.metric)?.phi ?? 1;
  return say`a burst size of ${digits(remedy.phi)} instead of ${digits(found)} for ${code(remedy.metric)}`;
};

// --- each metric ------------------------------------------------------------------

const metricLine = (metric: MetricForecast, { askedMs }: Forecast): Inline => {
  const name = metric.dryRun ? say`${code(metric.name)} (dry run)` : say`${code(metric.name)}`;
  if (!isKnown(metric)) return say`${name}: ${unknownText(metric, askedMs)}`;
  return say`${name}: ${perSecond(metric.requestsPerSecond)} requests/s, ${rateText(metric)}${clumpText(metric)} ${costText(metric)}`;
};

const clumpText = ({ phi, tolerance, rates }: KnownMetric): Inline => {
  if (rates.every(({ failures }) => failures === 0)) return say``;
  const [what, verb] = rates[0]?.bound === null ? ['Failures', 'fail'] : ['Slow requests', 'be slow'];
  const overdispersion =
    phi < 1.05
      ? say`${what} are independent`
      : say`${what} come in bursts of about ${digits(phi)}, so each counts as 1/${digits(phi)}`;
  return say` ${overdispersion}. The canary may ${verb} up to ${formatNumber(tolerance, '')}x as often as stable.`;
};

const unknownText = ({ why }: UnknownMetric, askedMs: Ms): Inline => {
  const wanted = formatDuration(askedMs);
  switch (why.kind) {
    case 'error':
      return say`its history could not be read: ${why.message}.`;
    case 'idle':
      return say`it had no requests in the last ${wanted}.`;
    case 'bounds':
      return say`no histogram bucket separates stable's fast and slow requests. Set ${code('bound')}.`;
    case 'empty':
      return say`no history is available, and direct scrapes have none. With ${code('prometheus')} holding stable's last ${wanted}, the plan shows its false positive rate and what it can detect.`;
  }
};

const rateText = ({ rates, unit, requests, ms }: KnownMetric): Inline => {
  const [main] = rates;
  const isCounted = main?.bound === null;
  if (rates.every(({ failures }) => failures === 0))
    return say`none of ${formatCount(requests)} ${isCounted ? 'failed' : 'was too slow'} in ${pastText(ms)}, so only a total failure can be forecast.`;
  if (isCounted) return say`of which ${formatRatio(main.failureRatio)} fail.`;
  const slow = rates.map(
    ({ bound, failureRatio }) => say`${formatRatio(failureRatio)} slower than ${measured(bound ?? 0, unit)}`,
  );
  return say`${joined(slow, ', ')}.`;
};

const costText = ({ cost, rates }: KnownMetric): Inline => {
  const bad = rates[0]?.bound === null ? 'fails every request' : 'is too slow in every request';
  if (cost === null) return say`Not even a release that ${bad} would be detected.`;
  const most =
    formatCount(cost.mostRequests) === formatCount(cost.requests) ? '' : `, at most ${formatCount(cost.mostRequests)}`;
  return say`A release that ${bad} would cost about ${costOf(cost)}${most}.`;
};

const costOf = ({ requests, ms }: Cost): string => `${formatCount(requests)} requests in ${formatDuration(ms)}`;
const saving = (now: Cost, better: Cost): string => `from ${costOf(now)} to ${costOf(better)}`;

// --- what is seen -----------------------------------------------------------------

const sightTable = (known: readonly KnownMetric[]): string => {
  const columns = known.slice(0, COLUMNS);
  const steps = columns[0]?.steps ?? [];
  const rows = steps.map(({ weight, ms }, index) => [
    String(index + 1),
    formatWeight(weight),
    formatDuration(ms),
    ...columns.map((metric) => sightText(metric.steps[index]?.sights ?? [])),
  ]);
  const whole = ['', 'whole plan', formatDuration(steps.reduce((sum, { ms }) => sum + ms, 0))];
  return markdownTable(
    [
      [
        'Step',
        'Weight',
        'Duration',
        ...columns.map(({ name }) => toMarkdown(say`Detected by ${code(cut(name, NAME_LIMIT))}`)),
      ],
      ...rows,
      [...whole, ...columns.map((metric) => sightText(metric.whole))],
    ],
    { align: ['r', 'r', 'r', ...columns.map(() => 'l')], alignDelimiters: false },
  );
};

/** The smallest regression that is detected, may be, and is missed: `5x in 30s, 3x maybe, 2x missed`. */
const sightText = (sights: readonly Detection[]): string => {
  const sure = sights.find(({ isSure, ms }) => isSure && ms !== null);
  const smaller = sights.slice(0, sure === undefined ? sights.length : sights.indexOf(sure));
  const perhaps = smaller.find(({ ms }) => ms !== null);
  const missed = smaller.findLast(({ ms }) => ms === null);
  return [
    sure === undefined ? null : `${worseText(sure.worse)} in ${formatDuration(sure.ms ?? 0)}`,
    perhaps === undefined ? null : `${worseText(perhaps.worse)} maybe`,
    missed === undefined
      ? null
      : missed.worse === 'all'
        ? 'not even a total failure'
        : `${worseText(missed.worse)} missed`,
  ]
    .filter((part) => part !== null)
    .join(', ');
};

const worseText = (worse: Worse): string => (worse === 'all' ? 'total failure' : `${worse}x`);

const legend = (known: readonly KnownMetric[]): string => {
  const left = known.length - COLUMNS;
  const more =
    left > 0 ? ` ${left} more ${left === 1 ? 'metric is' : 'metrics are'} analysed but not in this table.` : '';
  return `<sub>"2x in 40s": if a release fails twice as often as stable from the start of that step, it is rolled back within 40s in half of the cases, and within the step in 9 of 10. "maybe": within the step in about half. "whole plan": the regression is there from the first step.${more}</sub>`;
};

// --- advice -----------------------------------------------------------------------

const adviceLine = (plan: Plan, advice: Advice): Inline => {
  switch (advice.kind) {
    case 'first-weight':
      return say`A first weight of ${formatWeight(advice.weight)} would cut the cost of a total failure ${saving(advice.now, advice.better)}.`;
    case 'interval': {
      const now = advice.now === null ? say`only a total failure is` : say`only ${advice.now}x is`;
      const whole = plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs * advice.times, 0);
      return say`${longer(plan, advice)} (${formatDuration(whole)} in total) would reliably detect a ${advice.better}x regression. Now ${now} detected.`;
    }
    case 'little-traffic':
      return say`There is too little traffic to reliably detect a ${advice.worse}x regression with steps of any practical length. This plan protects against a total failure.`;
    case 'sooner':
      return say`Scraping the pods directly every second (${code('scrape')}) would cut the cost of a total failure ${saving(advice.now, advice.better)}.`;
  }
};

/** One input where all intervals are the same, else in words. */
const longer = ({ steps }: Plan, { times, firstMs }: Advice & { readonly kind: 'interval' }): Inline =>
  steps.every(({ intervalMs }) => intervalMs === steps[0]?.intervalMs)
    ? say`${code(`interval: ${durationInput(firstMs)}`)}`
    : say`Intervals ${digits(times)} times as long`;

// --- numbers ----------------------------------------------------------------------

/** As an input takes it: `90s`, `3m`. */
const durationInput = (ms: Ms): string => (ms % 60_000 === 0 ? `${ms / 60_000}m` : `${Math.ceil(ms / 1000)}s`);

/** A past is read in scrapes: to the nearest minute, and of hours to the nearest five, it is what was asked for. */
const pastText = (ms: Ms): string => {
  const unit = ms >= 1_800_000 ? 300_000 : ms >= 180_000 ? 60_000 : 1_000;
  return formatDuration(Math.round(ms / unit) * unit);
};

const digits = (value: number): string => String(Number(value.toPrecision(2)));

const percentText = (ratio: number): string => `${Number((ratio * 100).toPrecision(2))}%`;

const perSecond = (value: number): string => (value >= 10 ? formatCount(value) : digits(value));

/** Each query as it will be sent, and each limit as it will be applied. */
const metricsSection = ({ metrics, target, judgement }: Plan): Section | null => {
  const blocks = metrics.map((metric) => ({ metric, queries: queriesText(metric, target) }));
  const left = new Set(blocks.flatMap(({ queries }) => placeholdersIn(queries).map(({ name }) => name)));
  const notes = [
    ...(left.has('pods') ? [say`${code('{{pods}}')} becomes a regular expression for the version's pods.`] : []),
    ...(left.has('window') ? [say`${code('{{window}}')} becomes the time since the weight was verified.`] : []),
  ];
  return section(say`Queries and thresholds`, [
    ...blocks.flatMap(({ metric, queries }) => {
      const limits = metric.kind === 'measured' ? measuredLimits(metric) : evidenceLimits(metric);
      const mode = metric.dryRun || judgement.mode === 'dry-run' ? [say`dry run`] : [];
      return [
        toMarkdown(say`${code(metric.name)}: ${joined([...limits, ...mode], '; ')}.`),
        markdownFence(queries, isPromql(metric) ? 'promql' : ''),
      ];
    }),
    toMarkdown(joined(notes, ' ')),
  ]);
};

const percent = (ratio: number): string => `${rounded(100 * ratio)}%`;

/** Not rounded for display: this is the number that is compared. */
const measuredLimits = (metric: MeasuredSpec): readonly Inline[] => {
  const { maxIncrease, maxDecrease, written } = metric;
  const limit = (key: 'min' | 'max', words: string): readonly Inline[] => {
    const [value, text] = [metric[key], written?.[key]];
    if (value === null) return [];
    return [text === undefined ? say`${words} ${value}` : say`${words} ${value} (${code(`${key}: ${text}`)})`];
  };
  return [
    ...limit('min', 'at least'),
    ...limit('max', 'at most'),
    ...(maxIncrease === null ? [] : [say`at most ${percent(maxIncrease)} above stable`]),
    ...(maxDecrease === undefined ? [] : [say`at most ${percent(maxDecrease)} below stable`]),
  ];
};

const evidenceLimits = (metric: CountedSpec | LatencySpec): readonly Inline[] => [
  say`compared with stable`,
  ...(metric.kind === 'latency' && metric.bound !== null ? [say`slow above ${metric.bound}`] : []),
  ...(metric.ceiling === null ? [] : [say`ceiling ${percent(metric.ceiling)}`]),
  ...(metric.floor === null ? [] : [say`floor ${percent(metric.floor)}`]),
];

/** Other providers escape the names by the rules of their own languages, so their queries keep the placeholders. */
const queriesText = (metric: MetricSpec, target: Target): string => {
  const of = (arm: Arm): Readonly<Record<string, string>> =>
    Object.fromEntries(
      Object.entries(queriesOf(metric, arm)).map(([key, query]) => [
        key,
        isPromql(metric) ? filled(query, namesOf(target, arm)) : query,
      ]),
    );
  const stable = of('stable');
  return Object.entries(of('canary'))
    .flatMap(([key, query]) =>
      query === stable[key] ? [`# ${key}`, query] : [`# ${key}, canary`, query, `# ${key}, stable`, stable[key]],
    )
    .join('\n');
};

const filled = (query: string, names: Readonly<Record<string, string>>): string =>
  placeholdersIn(query).reduceRight(
    (text, { name, from, to }) =>
      Object.hasOwn(names, name) ? text.slice(0, from) + names[name] + text.slice(to) : text,
    query,
  );

/** Before the start: one to check the queries, one for stable's past. */
const FIRST_POLLS = 2;

/** What a step really takes, to stand behind its interval; '' where no store is waited for. */
const withProviderText = (plan: Plan, step: number): string => {
  if (toldAfter(plan, step) === 0) return '';
  const least = heldAtLeast(plan, step);
  return ` (${formatDuration(least)} to ${formatDuration(least + bucketSlack(plan))} with the provider's delay)`;
};

/** How late a store is, and what a release costs there. */
const providerLines = (plan: Plan, durationMs: Ms): readonly string[] => {
  const store = plan.metrics.find((metric) => metric.store !== undefined)?.store;
  if (store === undefined) return [];
  const { name, bucketMs, delayMs, requests } = store;
  const all = requests * (FIRST_POLLS + Math.ceil((durationMs + slackInAll(plan)) / bucketMs));
  const waits =
    awaitedProvider(plan) === null
      ? 'No step waits for it, because none of its metrics can trigger a rollback.'
      : 'Each step waits for its last bucket, so a bad release keeps its traffic at least that long.';
  return [
    say`${code(`store: ${name}`)} counts in buckets of ${formatDuration(bucketMs)}, each read ${formatDuration(delayMs)} after it ends. ${waits}`,
    say`It gets ${formatCount(requests)} ${requests === 1 ? 'request' : 'requests'} every ${formatDuration(bucketMs)}: about ${formatCount(all)} for this release.`,
  ].map(toMarkdown);
};

/** What `command: plan` tells: steps, duration, queries and limits, what stable's past foretells, every object and field that would be written, rights, peak pods, warnings. */
export const planSections = (details: PlanDetails): readonly (Section | null)[] => [
  section(null, [subject(details.plan)]),
  ...findingSections(details.findings),
  applicationSection(details.plan.target.application),
  section(null, [stepTable(details.plan)]),
  section(null, [
    `A healthy release takes at least ${formatDuration(details.durationMs)}${details.peak === null ? '' : ` and runs up to ${peakText(details.peak)}`}.`,
    ...providerLines(details.plan, details.durationMs),
    ...policyLines(details.plan),
  ]),
  metricsSection(details.plan),
  ...forecastSections(details.plan, details.foresight),
  section(say`Planned changes`, [touchTable(details)]),
  section(say`RBAC permissions`, [markdownFence(details.role, 'yaml')]),
  details.watchdogRole === null
    ? null
    : section(say`RBAC permissions of the watchdog`, [
        'Its ServiceAccount needs these permissions. The action does not create them.',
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
  return `${pods} canary and stable pods at a time, ${asked}`;
};

const subject = ({ target, run, fromImages, ...plan }: Plan): string => {
  const { from, to } = versions({ target, run, fromImages, ...plan });
  const parts: Inline[] = [
    say`${code(`${target.namespace}/${target.deployment}`)}`,
    say`${from} → ${to}`,
    say`via ${joined(routeNames(target).map(code), ', ')}`,
  ];
  if (run.url !== null) parts.push(link(`run ${run.id}`, run.url));
  return toMarkdown(joined(parts, ' · '));
};

/** Where it will wait for a person, and who returns the traffic when its runner is lost. */
const policyLines = (plan: Plan): readonly string[] => {
  if (plan.engine !== undefined) return [toMarkdown(controllerLine(plan, plan.engine))];
  const { conduct, steps, watchdog } = plan;
  const { until, holdMs, approval } = conduct;
  const hold = say`${code('resume')} continues the rollout. After ${formatDuration(holdMs)} without it (${code('hold')})`;
  const names = joined(approval.approvers.slice(0, 20).map(code), ', ');
  const who = approval.approvers.length === 0 ? say`anyone who can send commands` : names;
  const lines = [
    until?.kind === 'weight'
      ? say`The job ends as ${code('paused')} after the step at ${formatWeight(until.weight)}. ${hold}, the next sweep or run rolls it back.`
      : null,
    until?.kind === 'promotion'
      ? say`The job ends as ${code('paused')} with ${plan.abilities.allTraffic ? allOfPlan(plan) : formatWeight(steps.at(-1)?.weight ?? 0)} on the canary, and your deploy step updates stable. ${hold}, the next sweep or run finishes, rolls back or halts it, depending on the state of stable.`
      : null,
    steps.some((step) => step.approval)
      ? say`Approvers: ${who}. Without approval within ${formatDuration(approval.timeoutMs)}, the release is rolled back.`
      : null,
    directScrapeLine(plan),
    podsPlanLine(plan),
    inPlaceLine(plan),
    previewPlanLine(plan),
    smokeLine(plan),
    loadPlanLine(plan),
    ...plannedWorkflows(plan),
    watchdog === null
      ? null
      : say`A watchdog Job returns traffic to stable if the runner's heartbeat stops for ${formatDuration(watchdog.afterMs)}.`,
  ];
  return lines.filter((line) => line !== null).map(toMarkdown);
};

const smokeLine = ({ smoke = [], abilities }: Plan): Inline | null => {
  if (smoke.length === 0) return null;
  const first = abilities.unit === 'requests' ? 'Before it gets traffic, and again at' : 'At';
  return say`${first} each weight, the canary must pass ${joined(
    smoke.map(({ path }) => code(path)),
    ', ',
  )} (${code('checks')}).`;
};

const inPlaceLine = (plan: Plan): Inline | null => {
  const last = plan.steps.at(-1);
  if (findStableTrafficCause(plan) === 'helm')
    return say`The chart has the route or the autoscaler, so all traffic returns to stable before Helm runs. Users get the old version until stable's rolling update has replaced it.`;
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
  const header = [
    'Step',
    'Weight',
    'Duration',
    ...(hasPods ? ['Canary pods'] : []),
    ...(hasApproval ? ['Approval'] : []),
  ];
  return markdownTable([header, ...rows], {
    align: ['r', 'r', 'r', ...(hasPods ? ['r'] : []), ...(hasApproval ? ['l'] : [])],
    alignDelimiters: false,
  });
};

const touchTable = (details: PlanDetails): string =>
  markdownTable(
    [
      ['Resource', 'Action', 'Fields'],
      ...details.touches.map(({ object, action, fields }) => [
        toMarkdown(say`${code(object)}`),
        action,
        toMarkdown(joined(fields.map(code), ', ')),
      ]),
    ],
    { align: ['l', 'l', 'l'], alignDelimiters: false },
  );
