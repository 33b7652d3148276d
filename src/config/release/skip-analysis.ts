// Implements `skip-analysis`, which shifts traffic to the new version in one step as soon as its pods are ready.
import type { StepSpec } from '../../model/spec.ts';
import { ALL_TRAFFIC } from '../../util/units.ts';
import { MS_PER_SECOND } from '../text/durations.ts';
import { type ConfigReader, readChoiceInput, readTextInput } from '../text/fields.ts';

/**
 * With `skip-analysis`, these inputs are ignored and not rejected, so that one workflow or config file serves both
 * cases. `strategy` is still read, because blue-green can work without a route.
 */
const SKIPPED_INPUTS: readonly string[] = [
  ...['weights', 'interval', 'steps', 'keep-stable', 'canary-replicas', 'min-canary-replicas'],
  ...['metrics', 'require-evidence', 'min-requests', 'prometheus', 'scrape', 'store'],
  ...['checks', 'load', 'mirror', 'preview', 'match', 'match-for', 'sticky'],
];

const isIgnoredBySkipAnalysis = (reader: ConfigReader, name: string): boolean =>
  SKIPPED_INPUTS.some(
    (skippedName) =>
      name === skippedName ||
      (['prometheus', 'store', 'load'].includes(skippedName) && name.startsWith(`${skippedName}-`)),
  ) ||
  (name === 'until' && readTextInput(reader, name) !== 'promotion');

export const readSkipAnalysisInput = (reader: ConfigReader): boolean =>
  readChoiceInput(reader, 'skip-analysis', ['true', 'false'], 'false') === 'true';

/** Returns a config reader that treats the inputs for steps and analysis as unset. */
export const withoutAnalysisInputs = (reader: ConfigReader): ConfigReader => ({
  ...reader,
  getInput: (name) => (isIgnoredBySkipAnalysis(reader, name) ? null : reader.getInput(name)),
  warn: (rule, message) => (rule === 'metrics-not-configured' ? undefined : reader.warn(rule, message)),
});

/**
 * Builds the only step for `skip-analysis`. Its weight is 100%, or 50% if stable is updated in place, because stable
 * then serves traffic during its own rolling update.
 */
export const buildSkipAnalysisStep = (isInPlace: boolean): StepSpec => ({
  weight: isInPlace ? ALL_TRAFFIC / 2 : ALL_TRAFFIC,
  intervalMs: MS_PER_SECOND,
  approval: false,
});
