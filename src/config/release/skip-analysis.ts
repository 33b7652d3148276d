// Implements `skip-analysis`, which shifts traffic to the new version in one step as soon as its pods are ready.

import type { StepSpec } from '../../base/model/spec.ts';
import { ALL_TRAFFIC } from '../../base/util/units.ts';
import type { InputName } from '../inputs/inputs.ts';
import { type ConfigReader, readTextInput } from '../reader/fields.ts';
import { MS_PER_SECOND } from '../text/durations.ts';

/**
 * `skip-analysis` ignores these inputs instead of rejecting them, so that one workflow or config file works both with
 * and without analysis. `strategy` is still read, because blue-green can work without a route.
 */
const SKIPPED_INPUTS: readonly InputName[] = [
  ...(['weights', 'interval', 'steps', 'keep-stable', 'canary-replicas', 'min-canary-replicas'] as const),
  ...(['metrics', 'require-evidence', 'min-requests', 'scrape'] as const),
  ...(['checks', 'mirror', 'preview', 'match', 'match-for', 'sticky'] as const),
];
/**
 * `skip-analysis` ignores these inputs, and every input whose name starts with one of them, such as
 * `prometheus-headers`.
 */
const SKIPPED_INPUT_FAMILIES: readonly InputName[] = ['prometheus', 'store', 'load'];

const isIgnoredBySkipAnalysis = (reader: ConfigReader, name: InputName): boolean => {
  // Only a weight is ignored. Without any other `until`, even a misspelt one, the action would update stable.
  if (name === 'until') return /^\d/.test(readTextInput(reader, name) ?? '');
  if (SKIPPED_INPUTS.includes(name)) return true;
  return SKIPPED_INPUT_FAMILIES.some((family) => name === family || name.startsWith(`${family}-`));
};

/** Returns a config reader that treats the inputs for steps and analysis as unset. */
export const withoutAnalysisInputs = (reader: ConfigReader): ConfigReader => ({
  ...reader,
  getInput: (name) => (isIgnoredBySkipAnalysis(reader, name) ? null : reader.getInput(name)),
  warn: (rule, message) => (rule === 'metrics-not-configured' ? undefined : reader.warn(rule, message)),
});

/**
 * Builds the only step for `skip-analysis`, at weight 100. The weight is 50 if `isInPlace`, which means that stable
 * keeps serving traffic during its own rolling update.
 */
export const buildSkipAnalysisStep = (isInPlace: boolean): StepSpec => ({
  weight: isInPlace ? ALL_TRAFFIC / 2 : ALL_TRAFFIC,
  intervalMs: MS_PER_SECOND,
  needsApproval: false,
});
