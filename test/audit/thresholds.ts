// Checks that no step passed while the latest value of a query was beyond its threshold.
//
// The thresholds come from the `metrics` input. They are read without the product's parsers, whose mistakes the check
// would otherwise share.
import { parseDocument } from 'yaml';
import { type ClaimedMetric, getReleaseStart, listClaimedReleases } from './claims.ts';
import type { RecordedRun, WorldRecord } from './record.ts';

type GateKey = 'name' | 'query' | 'unit' | 'dry-run' | 'min' | 'max' | 'max-increase' | 'max-decrease';
type Gate = Readonly<Partial<Record<GateKey, string>>>;

/** A value that differs from its threshold by less than this share is equal to it, and passes. */
const ROUNDING = 1e-9;

const SECONDS_BY_SUFFIX: Readonly<Record<string, number>> = { us: 1e-6, ms: 1e-3, s: 1, h: 3_600 };
const BYTES_BY_SUFFIX: Readonly<Record<string, number>> = { Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30 };

const listGates = ({ inputs }: RecordedRun): readonly Gate[] => {
  // The failsafe schema keeps every scalar as a string.
  const document = parseDocument(inputs['metrics'] ?? '', { schema: 'failsafe', logLevel: 'silent' });
  if (inputs['mode'] === 'dry-run' || document.errors.length > 0) return [];
  const entries: readonly (Gate | null)[] = [document.toJS()].flat();
  return entries.filter((gate): gate is Gate => gate?.name !== undefined && gate['dry-run'] !== 'true');
};

/** Returns the query without its strings, in which a `/` is no division. */
const getOperations = ({ query = '' }: Gate): string => String(query).replaceAll(/"[^"]*"|'[^']*'/g, '');

/** Lists the factors that may convert a threshold to the query's unit. There are two if that unit is uncertain. */
const listUnitFactors = (gate: Gate, suffix: string): readonly number[] => {
  const query = getOperations(gate);
  if (suffix === '') return [1];
  if (suffix === '%') {
    if (/\b100\s*\*|\*\s*100\b/.test(query)) return [1];
    return gate.unit === 'ratio' || (query.includes('/') && gate.unit !== 'percent') ? [0.01] : [0.01, 1];
  }
  const [seconds, bytes] = [SECONDS_BY_SUFFIX[suffix], BYTES_BY_SUFFIX[suffix]];
  if (seconds === undefined) return bytes === undefined ? [] : [bytes];
  const isScaled = /\b(1000|1e3|0\.001)\b/.test(query);
  const [unit] = /^(milli)?seconds$/.exec(gate.unit ?? '') ?? /(milli)?seconds/.exec(isScaled ? '' : query) ?? [];
  if (unit === undefined) return [seconds, 1_000 * seconds];
  return [unit === 'seconds' ? seconds : 1_000 * seconds];
};

/** Lists what a threshold may mean in the query's unit. The list is empty if it is unset or has an unknown unit. */
const listLimits = (gate: Gate, key: 'min' | 'max'): readonly number[] => {
  const [, amount, suffix = ''] = /^(-?[\d.]+(?:e[-+]?\d+)?) ?(\D*)$/.exec(gate[key] ?? '') ?? [];
  return amount === undefined ? [] : listUnitFactors(gate, suffix).map((factor) => factor * Number(amount));
};

const isPerRequest = (gate: Gate): boolean => /\/|\bhistogram_(quantile|avg|fraction)\b/.test(getOperations(gate));
const isRate = (gate: Gate): boolean => !isPerRequest(gate) && /\b(i?rate|increase)\s*\(/.test(getOperations(gate));
const isSum = (gate: Gate): boolean => !isPerRequest(gate) && /\bsum\b/.test(getOperations(gate));
const hasVersionPlaceholder = (gate: Gate): boolean =>
  /\{\{\s*(pods|deployment|service|arm|target-group)\s*\}\}/.test(JSON.stringify(gate));

const isAbove = (value: number, limit: number): boolean => value - limit > ROUNDING * Math.abs(limit);

const listBreachedKeys = (gate: Gate, { canary, stable }: ClaimedMetric, weight: number): readonly GateKey[] => {
  // A query that never reads the canary has its value in `stable`.
  const value = canary ?? (hasVersionPlaceholder(gate) ? null : stable);
  if (value === null) return [];
  const keys: GateKey[] = [];
  const [maxima, minima] = [listLimits(gate, 'max'), listLimits(gate, 'min')];
  if (maxima.length > 0 && isAbove(value, Math.max(...maxima))) keys.push('max');
  // The `min` of a rate is prorated while the canary is younger than the range, but never down to zero.
  const mayBeProrated = isRate(gate) && value > 0;
  if (minima.length > 0 && !mayBeProrated && isAbove(Math.min(...minima), value)) keys.push('min');

  // An idle stable is no reference, and a value that grows with traffic is scaled to the canary's share.
  if (canary === null || stable === null || stable <= 0 || weight === 100 || isRate(gate) || isSum(gate)) return keys;
  const { 'max-increase': increase, 'max-decrease': decrease } = gate;
  if (increase?.endsWith('%') && isAbove(canary, stable * (1 + Number.parseFloat(increase) / 100)))
    keys.push('max-increase');
  if (decrease?.endsWith('%') && isAbove(stable * (1 - Number.parseFloat(decrease) / 100), canary))
    keys.push('max-decrease');
  return keys;
};

export const checkThresholds = ({ runs }: WorldRecord, run: RecordedRun): readonly string[] => {
  const faults: string[] = [];
  for (const { rollout, steps } of listClaimedReleases(run)) {
    const passedSteps = steps.filter(({ verdict, weight }) => verdict === 'passed' && weight > 0);
    // A resumed rollout keeps the thresholds of the run that started it.
    const start = getReleaseStart(run, rollout);
    const firstRun = [run, ...runs].find(({ startedAt, endedAt }) => startedAt <= start && start <= endedAt);
    if (firstRun === undefined || passedSteps.length === 0) continue;
    for (const gate of listGates(firstRun))
      for (const { weight, metrics } of passedSteps) {
        const metric = metrics.find(({ name }) => name === gate.name);
        if (metric === undefined) continue;
        const values = `canary ${metric.canary}, stable ${metric.stable}`;
        for (const key of listBreachedKeys(gate, metric, weight))
          faults.push(`the step at ${weight}% passed, but ${gate.name} (${values}) is beyond \`${key}: ${gate[key]}\``);
      }
  }
  return faults;
};
