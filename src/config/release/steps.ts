import type { RouteChoice, Spec, Step } from '../../rollout/model/spec.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms, ok, problem, type Result } from '../../util/units.ts';
import { STEP_KEYS } from '../inputs/config-file-shape.ts';
import { reportKeys } from '../metrics/metrics.ts';
import { formatDuration, parseDuration, SECOND } from '../text/durations.ts';
import { choiceOf, durationOf, type Given, type Reading } from '../text/fields.ts';
import { entryOf, type MapTree, type Part, type Place, piecesOf, type Report } from '../text/tree.ts';
import { quote } from '../text/words.ts';
import { withCohortStep } from './cohort.ts';

const FORM = /^(\d{1,6})(?:\.(\d+))?\s*%?$/;
const SPACED = /^[\d.]+%?(?:(?: +|\s*(?:;|->|→)\s*)[\d.]+%?)+$/;

/** `5`, `12.5`: a weight as users write it. */
export const formatPercent = (weight: BasisPoints): string => String(weight / 100);

/**
 * A percentage with one decimal at most and at most 100, with its sign or without. 0 is for those who see the version before
 * users do. The problem is a sentence.
 */
export const parseWeight = (text: string): Result<BasisPoints, string> => {
  if (text === '') return problem('A weight is missing between two commas');
  const found = FORM.exec(text);
  if (/^-\d/.test(text)) return problem(`Weight ${quote(text)} must be above 0 and at most 100`);
  if (found === null) return problem(`Invalid weight ${quote(text)}. Use percentages such as \`5, 10, 20, 50, 80\``);
  const decimals = (found[2] ?? '').replace(/0+$/, '');
  const weight = Math.round(Number.parseFloat(text) * 100);
  if (decimals.length > 1) return problem(`Weight ${quote(text)} has more than one decimal place${asShare(weight)}`);
  if (weight > ALL_TRAFFIC) return problem(`Weight ${quote(text)} must be above 0 and at most 100`);
  return ok(weight);
};

/** `0.25` of the traffic is 25 %. */
const asShare = (weight: BasisPoints): string =>
  weight < 100 ? `. Weights are percentages. Did you mean \`${weight}\`?` : '';

/** Weights must rise: a step that takes traffic away again, or stands still, is a mistake. The problem is a sentence. */
const risingProblem = (weights: readonly BasisPoints[]): string | null => {
  const rises = weights.every((weight, index) => weight > (weights[index - 1] ?? -1));
  if (rises) return null;
  const given = weights.map(formatPercent).join(', ');
  const sorted = [...new Set(weights)].sort((one, other) => one - other);
  return `Weights must increase, but are ${quote(given)}. Did you mean ${quote(sorted.map(formatPercent).join(', '))}?`;
};

/** `5 20 50`: without a comma anywhere, spaces and arrows can only stand between weights. */
const unspaced = (parts: readonly Part[]): readonly Part[] => {
  const [only, ...others] = parts;
  if (only === undefined || others.length > 0 || !SPACED.test(only.text)) return parts;
  return only.text.split(/\s*(?:;|->|→)\s*| +/).map((text) => ({ text, place: only.place }));
};

/** All weights of a list, or null after reporting every mistake in it. */
const readWeights = (written: readonly Part[], place: Part['place'], report: Report): readonly BasisPoints[] | null => {
  const parts = unspaced(written);
  if (parts.length === 0) {
    report(place, 'At least one weight is required, such as `5, 10, 20, 50, 80`');
    return null;
  }
  const weights: BasisPoints[] = [];
  for (const part of parts) {
    const weight = parseWeight(part.text);
    if (weight.ok) weights.push(weight.value);
    else report(part.place, weight.problem);
  }
  const falling = risingProblem(weights);
  if (falling !== null) report(place, falling);
  return falling === null && weights.length === parts.length ? weights : null;
};

const INTERVAL_DEFAULT_MS = 60 * SECOND;
const SHORT_INTERVAL_MS = 10 * SECOND;
const WEIGHTS_DEFAULT: readonly BasisPoints[] = [500, 1_000, 2_000, 5_000, 8_000];
/** With `replicas` a weight of 80 would need four canary pods for each stable one. */
const REPLICAS_WEIGHTS_DEFAULT: readonly BasisPoints[] = [500, 1_000, 2_000, 5_000];
/** Several lists of steps on one workload are a mistake long before this. */
const MOST_STEPS = 100;
/** At 100% there is no stable traffic to compare with, so a small share is analysed first. */
const BLUE_GREEN_DEFAULT: readonly BasisPoints[] = [500];
const KEEP_STABLE_DEFAULT_MS = 600 * SECOND;

type SplitBy = 'router' | 'replicas' | 'selector';

/** The steps, from `steps` or from `weights` and `interval`; null after reporting every mistake. */
export const readSteps = (reading: Reading, splitBy: SplitBy): readonly Step[] | null => {
  const list = reading.given('steps');
  const given = list === null ? fromWeights(reading, splitBy) : fromList(list, reading);
  if (list !== null) reportBoth(reading, list);
  if (given === null) return null;
  const steps = withCohortStep(given, reading);
  const place = placeOfSteps(reading);
  if (steps.length > MOST_STEPS)
    reading.report(place, `Too many steps (${steps.length}). The maximum is ${MOST_STEPS}`);
  if (splitBy === 'replicas' && steps.some((step) => step.weight >= ALL_TRAFFIC)) {
    reading.report(
      place,
      'Weight `100` is unreachable with `route: replicas`, because stable keeps its pods. End below 100',
    );
  }
  if (splitBy === 'selector') reportShares(steps, reading);
  else reportZeroWeight(steps, reading);
  warnOfShort(steps, reading);
  warnOfShares(steps, reading);
  return steps;
};

/** A Service selects one version or the other. */
const reportShares = (steps: readonly Step[], reading: Reading): void => {
  const weights = steps.map(({ weight }) => formatPercent(weight)).join(', ');
  if (weights === '0, 100') return;
  const advice = reading.given('steps') === null ? 'Remove `weights`' : 'Use one step for each';
  reading.report(
    placeOfSteps(reading),
    `\`route: selector\` switches all traffic at once, so the weights must be \`0, 100\`, not ${quote(weights)}. ${advice}`,
  );
};

/** Weights that the user chose need a router, and so does everything that selects requests. */
export const readSelectorFallback = (
  reading: Reading,
  route: RouteChoice | null,
  steps: readonly Step[] | null,
): Pick<Spec, 'fallsBackToSelector'> => {
  const needsRouter = ['weights', 'steps', 'match', 'preview', 'mirror'].some((name) => reading.given(name) !== null);
  // Of the default weights, only those of blue-green end at 100.
  return route === null && !needsRouter && steps?.at(-1)?.weight === ALL_TRAFFIC ? { fallsBackToSelector: true } : {};
};

/** At weight 0, only requests that opt in reach the canary. */
const reportZeroWeight = ([first, ...others]: readonly Step[], reading: Reading): void => {
  if (first?.weight !== 0) return;
  const place = placeOfSteps(reading);
  if (others.length === 0)
    reading.report(place, 'With only weight `0`, the canary never gets traffic. Add weights above 0');
  else if (reading.given('preview') === null && reading.given('match') === null)
    reading.report(
      place,
      'At weight `0`, the canary gets no traffic. Start above 0. To test it before users arrive, use `checks` or `preview: header x-canary=always`',
    );
};

/** Where mistakes that concern all steps are shown. */
const placeOfSteps = (reading: Reading): Place =>
  (reading.given('steps') ?? reading.given('weights') ?? reading.given('interval'))?.tree.place ?? {
    file: 'weights',
    line: null,
    column: null,
    path: '',
  };

const reportBoth = (reading: Reading, list: Given): void => {
  for (const name of ['weights', 'interval', 'strategy', 'keep-stable']) {
    const other = reading.given(name);
    if (other !== null)
      reading.report(
        other.tree.place,
        `\`${name}\` cannot be combined with \`steps\` (set in \`${list.tree.place.file}\`). Remove \`${name}\` or \`steps\``,
      );
  }
};

/** `0.1, 0.5, 1` may be shares, and are taken for the percentages that they are here. */
const warnOfShares = (steps: readonly Step[], reading: Reading): void => {
  const highest = Math.max(...steps.map(({ weight }) => weight));
  if (highest === 0 || highest > 100 || steps.every(({ weight }) => weight === 100)) return;
  reading.warn(
    'weights-look-like-ratios',
    `Weights are percentages, so the canary gets at most ${formatPercent(highest)}% of traffic. If you meant a ratio, use \`${highest}\``,
  );
};

const warnOfShort = (steps: readonly Step[], reading: Reading): void => {
  const shortest = Math.min(...steps.map((step) => step.intervalMs));
  if (shortest >= SHORT_INTERVAL_MS) return;
  reading.warn(
    'interval-short',
    `An interval of \`${formatDuration(shortest)}\` collects few requests and samples for analysis. Use \`10s\` or more`,
  );
};

const fromWeights = (reading: Reading, splitBy: SplitBy): readonly Step[] | null => {
  const isSwitch = splitBy === 'selector';
  const isBlueGreen =
    choiceOf(reading, 'strategy', ['canary', 'blue-green'], isSwitch ? 'blue-green' : 'canary') === 'blue-green';
  if (isSwitch && !isBlueGreen)
    return reportStrategy(
      reading,
      '`route: selector` switches all traffic at once. Set `strategy: blue-green`, or use `route: replicas` for a canary',
    );
  const intervalMs = durationOf(reading, 'interval', INTERVAL_DEFAULT_MS, SECOND);
  const keepMs = durationOf(reading, 'keep-stable', KEEP_STABLE_DEFAULT_MS, SECOND);
  const given = reading.given('weights');
  const usual = splitBy === 'replicas' ? REPLICAS_WEIGHTS_DEFAULT : WEIGHTS_DEFAULT;
  if (given !== null && reading.broken(given.tree.place.path)) return null;
  if (!isBlueGreen) reportKept(reading);
  else if (splitBy === 'replicas')
    return reportStrategy(
      reading,
      '`blue-green` sends all traffic to one version, but with `route: replicas` stable keeps receiving traffic. Use `route: selector`',
    );
  const fallback = isSwitch ? [0] : isBlueGreen ? BLUE_GREEN_DEFAULT : usual;
  const weights = given === null ? fallback : readWeights(piecesOf(given.tree), given.tree.place, reading.report);
  const steps = weights?.map((weight) => ({ weight, intervalMs, approval: false })) ?? null;
  if (steps === null || !isBlueGreen) return steps;
  const shares = steps.filter(({ weight }) => weight < ALL_TRAFFIC);
  return [...shares, { weight: ALL_TRAFFIC, intervalMs: keepMs, approval: false }];
};

/** A shared config file may set it for other releases, while this workflow selects `canary`. */
const reportKept = (reading: Reading): void => {
  const kept = reading.given('keep-stable');
  const isBeaten = kept?.source === 'file' && reading.given('strategy')?.source === 'input';
  if (kept !== null && !isBeaten)
    reading.report(
      kept.tree.place,
      '`keep-stable` requires `strategy: blue-green`. Set the strategy, or remove `keep-stable`',
    );
};

const reportStrategy = (reading: Reading, message: string): null => {
  reading.report(reading.given('strategy')?.tree.place ?? placeOfSteps(reading), message);
  return null;
};

const fromList = (given: Given, reading: Reading): readonly Step[] | null => {
  if (given.tree.kind !== 'list') return null;
  const steps = given.tree.items.flatMap((item) => {
    const step = item.kind === 'map' ? readStep(item, reading) : null;
    return step === null ? [] : [step];
  });
  const falling = repeatProblem(steps) ?? risingProblem(steps.map((step) => step.weight));
  if (falling !== null) reading.report(given.tree.place, falling);
  return falling === null && steps.length === given.tree.items.length ? steps : null;
};

/** Argo Rollouts has one step per pause, so a weight may repeat. Dropping the repeats would lose their duration. */
const repeatProblem = (steps: readonly Step[]): string | null => {
  const weights = steps.map(({ weight }) => weight);
  const repeated = new Set(weights.filter((weight, index) => weight === weights[index - 1]));
  if (repeated.size === 0 || weights.some((weight, index) => weight < (weights[index - 1] ?? 0))) return null;
  const joined = [...repeated].map((weight) => {
    const same = steps.filter((step) => step.weight === weight);
    const interval = formatDuration(same.reduce((sum, step) => sum + step.intervalMs, 0));
    const approval = same.some((step) => step.approval) ? ', approval: true' : '';
    return quote(`{ weight: ${formatPercent(weight)}, interval: ${interval}${approval} }`);
  });
  return `Weights must increase, but are ${quote(weights.map(formatPercent).join(', '))}. Merge repeated weights into one longer step: ${joined.join(', ')}`;
};

const readStep = (tree: MapTree, reading: Reading): Step | null => {
  reportKeys(tree, 'step', STEP_KEYS, reading.report);
  const scalar = (key: string) => {
    const value = entryOf(tree, key)?.value;
    return value?.kind === 'scalar' && !reading.broken(value.place.path) ? value : null;
  };
  const weightTree = scalar('weight');
  const weight = weightTree === null ? null : parseWeight(weightTree.text.trim());
  if (weightTree !== null && weight?.ok === false) reading.report(weightTree.place, weight.problem);
  const intervalTree = scalar('interval');
  const interval = intervalTree === null ? null : parseDuration(intervalTree.text.trim(), SECOND);
  if (intervalTree !== null && interval?.ok === false) reading.report(intervalTree.place, interval.problem);
  if (weight?.ok !== true || interval?.ok === false) return null;
  return {
    weight: weight.value,
    intervalMs: interval?.value ?? INTERVAL_DEFAULT_MS,
    approval: scalar('approval')?.value === true,
  };
};

/** The steps alone must fit into the whole: otherwise every healthy release would end in a timeout. */
export const reportTooLong = (steps: readonly Step[], timeoutMs: Ms, reading: Reading): void => {
  const total = steps.reduce((sum, step) => sum + step.intervalMs, 0);
  if (total < timeoutMs) return;
  const place = reading.given('timeout')?.tree.place ?? placeOfSteps(reading);
  const weights = quote(steps.map((step) => formatPercent(step.weight)).join(', '));
  reading.report(
    place,
    `The steps at weights ${weights} take \`${formatDuration(total)}\`, but \`timeout\` is \`${formatDuration(timeoutMs)}\` for the whole rollout. Raise or remove \`timeout\`. Use \`ready-timeout\` to limit pod startup`,
  );
};
