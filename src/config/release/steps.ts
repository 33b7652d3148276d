import { DEFAULT_REPLICA_WEIGHTS, DEFAULT_WEIGHTS } from '../../base/model/default-weights.ts';
import type { RouteChoice, Spec, StepSpec } from '../../base/model/spec.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../base/util/units.ts';
import { STEP_KEYS } from '../inputs/config-file-shape.ts';
import { DEFAULT_BLUE_GREEN_PERCENTAGE, getInputDefinition, type InputName } from '../inputs/inputs.ts';
import { reportUnknownKeys } from '../reader/entry-keys.ts';
import {
  type ConfigReader,
  getDefaultDuration,
  getScalarField,
  type InputValue,
  locateInput,
  readDurationInput,
  readOptionalChoiceInput,
  rejectInputIfSet,
} from '../reader/fields.ts';
import { formatDurationInput, MS_PER_SECOND, parseDurationInput } from '../text/durations.ts';
import { type MapTree, type ScalarTree, type SourcePosition, splitOnCommasAndLines } from '../text/tree.ts';
import { quoteUserValue } from '../text/words.ts';
import { withZeroWeightMatchStep } from './header-routing.ts';
import { findWeightOrderProblem, formatWeightInput, parseWeightInput, readWeightList } from './weights.ts';

const SHORT_INTERVAL_MS = 10 * MS_PER_SECOND;
/** No real rollout needs this many steps, so a longer list is treated as a mistake. */
export const MAX_STEPS = 100;

type SplitBy = 'router' | 'replicas' | 'selector';

/**
 * Reads the rollout's steps from `steps`, or from `weights` and `interval`. Reports every error, and returns null if
 * the steps cannot be parsed.
 */
export const readRolloutSteps = (reader: ConfigReader, splitBy: SplitBy): readonly StepSpec[] | null => {
  const stepsInput = reader.getInput('steps');
  const configuredSteps =
    stepsInput === null ? buildStepsFromWeights(reader, splitBy) : readStepsInput(stepsInput, reader);
  if (stepsInput !== null) rejectInputsReplacedBySteps(reader, stepsInput);
  if (configuredSteps === null) return null;
  const steps = withZeroWeightMatchStep(configuredSteps, reader);
  if (steps.length > MAX_STEPS)
    reader.report(getStepsPosition(reader), `Too many steps (${steps.length}). The maximum is ${MAX_STEPS}`);
  if (splitBy === 'replicas') rejectFullWeightWithReplicas(steps, reader);
  if (splitBy === 'selector') rejectPartialWeightsWithSelector(steps, reader);
  else rejectZeroWeightStepWithoutTraffic(steps, reader);
  warnOfShortInterval(steps, reader);
  warnOfRatioLikeWeights(steps, reader);
  return steps;
};

const rejectFullWeightWithReplicas = (steps: readonly StepSpec[], reader: ConfigReader): void => {
  if (steps.some((step) => step.weight >= ALL_TRAFFIC))
    reader.report(
      getStepsPosition(reader),
      'Weight `100` is unreachable with `route: replicas`, because stable keeps its pods. End below 100',
    );
};

/** `route: selector` only supports the weights 0 and 100, because a Service selects either stable or the canary. */
const rejectPartialWeightsWithSelector = (steps: readonly StepSpec[], reader: ConfigReader): void => {
  const weights = steps.map(({ weight }) => formatWeightInput(weight)).join(', ');
  if (weights === '0, 100') return;
  const advice = reader.getInput('steps') === null ? 'Remove `weights`' : 'Use one step for each';
  reader.report(
    getStepsPosition(reader),
    `\`route: selector\` switches all traffic at once, so the weights must be \`0, 100\`, not ${quoteUserValue(weights)}. ${advice}`,
  );
};

const INPUTS_NEEDING_ROUTER: readonly InputName[] = ['weights', 'steps', 'match', 'preview', 'mirror'];

/**
 * Decides whether a blue-green rollout may switch the Service selector if no route is found. Custom weights, `match`,
 * `preview` and `mirror` rule that out, because they need a router.
 */
export const resolveSelectorSwitchFallback = (
  reader: ConfigReader,
  route: RouteChoice | null,
  steps: readonly StepSpec[] | null,
): Pick<Spec, 'fallsBackToSelector'> => {
  const needsRouter = INPUTS_NEEDING_ROUTER.some((name) => reader.getInput(name) !== null);
  // If the user sets neither `weights` nor `steps`, a canary has several steps before weight 100, and blue-green one.
  const isSwitch = steps?.at(-1)?.weight === ALL_TRAFFIC && steps.length <= 2;
  return route === null && !needsRouter && isSwitch ? { fallsBackToSelector: true } : {};
};

/**
 * Rejects a first step at weight 0 if no later step follows, or if neither `preview` nor `match` is set. At weight 0,
 * only requests selected by those inputs reach the canary.
 */
const rejectZeroWeightStepWithoutTraffic = (
  [first, ...laterSteps]: readonly StepSpec[],
  reader: ConfigReader,
): void => {
  if (first?.weight !== 0) return;
  const place = getStepsPosition(reader);
  if (laterSteps.length === 0)
    reader.report(place, 'With only weight `0`, the canary never gets traffic. Add weights above 0');
  else if (reader.getInput('preview') === null && reader.getInput('match') === null)
    reader.report(
      place,
      'At weight `0`, the canary gets no traffic. Start above 0. To test it before users arrive, use `checks` or `preview: header x-canary=always`',
    );
};

/** Returns the position at which to report errors about the steps as a whole. */
const getStepsPosition = (reader: ConfigReader): SourcePosition =>
  (reader.getInput('steps') ?? reader.getInput('weights') ?? reader.getInput('interval'))?.tree.place ??
  locateInput(reader, 'weights');

const rejectInputsReplacedBySteps = (reader: ConfigReader, stepsInput: InputValue): void => {
  for (const name of ['weights', 'interval', 'strategy', 'keep-stable'] as const)
    rejectInputIfSet(
      reader,
      name,
      `\`${name}\` cannot be combined with \`steps\` (set in \`${stepsInput.tree.place.file}\`). Remove \`${name}\` or \`steps\``,
    );
};

/** Warns about weights such as `0.1, 0.5, 1`, which may be meant as ratios but are read as percentages. */
const warnOfRatioLikeWeights = (steps: readonly StepSpec[], reader: ConfigReader): void => {
  const maxWeight = Math.max(...steps.map(({ weight }) => weight));
  if (maxWeight === 0 || maxWeight > 100 || steps.every(({ weight }) => weight === 100)) return;
  reader.warn(
    'weights-look-like-ratios',
    `Weights are percentages, so the canary gets at most ${formatWeightInput(maxWeight)}% of traffic. If you meant a ratio, use \`${maxWeight}\``,
  );
};

const warnOfShortInterval = (steps: readonly StepSpec[], reader: ConfigReader): void => {
  const shortestIntervalMs = Math.min(...steps.map((step) => step.intervalMs));
  if (shortestIntervalMs >= SHORT_INTERVAL_MS) return;
  reader.warn(
    'interval-short',
    `An interval of \`${formatDurationInput(shortestIntervalMs)}\` collects few requests and samples for analysis. Use \`10s\` or more`,
  );
};

const getDefaultWeightPercentages = (splitBy: SplitBy, isBlueGreen: boolean): readonly number[] => {
  if (splitBy === 'selector') return [0];
  if (isBlueGreen) return [DEFAULT_BLUE_GREEN_PERCENTAGE];
  const weights = splitBy === 'replicas' ? DEFAULT_REPLICA_WEIGHTS : DEFAULT_WEIGHTS;
  return weights.map((weight) => weight / 100);
};

const buildStepsFromWeights = (reader: ConfigReader, splitBy: SplitBy): readonly StepSpec[] | null => {
  const isSelectorSwitch = splitBy === 'selector';
  const defaultStrategy = isSelectorSwitch ? 'blue-green' : getInputDefinition('strategy').defaultValue;
  const isBlueGreen = (readOptionalChoiceInput(reader, 'strategy') ?? defaultStrategy) === 'blue-green';
  if (isSelectorSwitch && !isBlueGreen)
    return reportStrategyConflict(
      reader,
      '`route: selector` switches all traffic at once. Set `strategy: blue-green`, or use `route: replicas` for a canary',
    );
  const intervalMs = readDurationInput(reader, 'interval');
  const keepMs = readDurationInput(reader, 'keep-stable');
  const weightsInput = reader.getInput('weights');
  if (weightsInput !== null && reader.hasTypeError(weightsInput.tree.place.path)) return null;
  const keepsStable = isBlueGreen || isKeepStableSetForCanary(reader);
  if (splitBy === 'replicas' && keepsStable && !isBlueGreen) {
    const message =
      '`keep-stable` sends all traffic to the canary, but with `route: replicas` stable keeps receiving traffic. Remove `keep-stable`, or use a router';
    reader.report(reader.getInput('keep-stable')?.tree.place ?? getStepsPosition(reader), message);
    return null;
  }
  if (splitBy === 'replicas' && isBlueGreen)
    return reportStrategyConflict(
      reader,
      '`blue-green` sends all traffic to one version, but with `route: replicas` stable keeps receiving traffic. Use `route: selector`',
    );
  let weights: readonly BasisPoints[] | null;
  if (weightsInput === null)
    weights = getDefaultWeightPercentages(splitBy, isBlueGreen).map((percent) => percent * 100);
  else weights = readWeightList(splitOnCommasAndLines(weightsInput.tree), weightsInput.tree.place, reader.report);
  if (weights === null) return null;

  const steps = weights.map((weight) => ({ weight, intervalMs, needsApproval: false }));
  if (!keepsStable) return steps;
  const partialSteps = steps.filter(({ weight }) => weight < ALL_TRAFFIC);
  return [...partialSteps, { weight: ALL_TRAFFIC, intervalMs: keepMs, needsApproval: false }];
};

/** If the workflow overrides `strategy`, the config file's `keep-stable` is meant for other releases that share it. */
const isKeepStableSetForCanary = (reader: ConfigReader): boolean => {
  const source = reader.getInput('keep-stable')?.source;
  return source !== undefined && !(source === 'file' && reader.getInput('strategy')?.source === 'input');
};

const reportStrategyConflict = (reader: ConfigReader, message: string): null => {
  reader.report(reader.getInput('strategy')?.tree.place ?? getStepsPosition(reader), message);
  return null;
};

const readStepsInput = (stepsInput: InputValue, reader: ConfigReader): readonly StepSpec[] | null => {
  if (stepsInput.tree.kind !== 'list') return null;
  const steps = stepsInput.tree.items
    .filter((item) => item.kind === 'map')
    .map((item) => readStepEntry(item, reader))
    .filter((step) => step !== null);
  const orderError = findWeightOrderProblem(steps.map((step) => step.weight));
  if (orderError !== null) reader.report(stepsInput.tree.place, orderError);
  return orderError === null && steps.length === stepsInput.tree.items.length ? steps : null;
};

const readStepEntry = (tree: MapTree, reader: ConfigReader): StepSpec | null => {
  reportUnknownKeys(tree, STEP_KEYS, reader.report);
  const getScalar = (key: string): ScalarTree | null => getScalarField(reader, tree, key);
  const weightTree = getScalar('weight');
  const weight = weightTree === null ? null : parseWeightInput(weightTree.text.trim());
  if (weightTree !== null && weight?.ok === false) reader.report(weightTree.place, weight.problem);
  const intervalTree = getScalar('interval');
  const interval = intervalTree === null ? null : parseDurationInput(intervalTree.text.trim(), MS_PER_SECOND);
  if (intervalTree !== null && interval?.ok === false) reader.report(intervalTree.place, interval.problem);
  if (weight?.ok !== true || interval?.ok === false) return null;
  return {
    weight: weight.value,
    intervalMs: interval?.value ?? getDefaultDuration('interval'),
    needsApproval: getScalar('approval')?.value === true,
  };
};

/** Rejects steps whose total duration reaches `timeout`, because every healthy release would then time out. */
export const rejectStepsExceedingTimeout = (steps: readonly StepSpec[], timeoutMs: Ms, reader: ConfigReader): void => {
  const totalMs = steps.reduce((sum, step) => sum + step.intervalMs, 0);
  if (totalMs < timeoutMs) return;
  const place = reader.getInput('timeout')?.tree.place ?? getStepsPosition(reader);
  const weights = quoteUserValue(steps.map((step) => formatWeightInput(step.weight)).join(', '));
  reader.report(
    place,
    `The steps at weights ${weights} take \`${formatDurationInput(totalMs)}\`, but \`timeout\` is \`${formatDurationInput(timeoutMs)}\` for the whole rollout. Raise or remove \`timeout\`. Use \`ready-timeout\` to limit pod startup`,
  );
};
