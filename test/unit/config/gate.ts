import { parseConfigToSpec } from '../../../src/config/read.ts';
import type { Finding } from '../../../src/findings/finding.ts';
import type { MeasuredSpec } from '../../../src/model/spec.ts';
import { CATALOGUE, GOOD_INPUTS } from './fixtures.ts';

export interface Gate {
  /** The parsed metric, or null if the config was rejected. */
  readonly metric: MeasuredSpec | null;
  /** The config path of each error. */
  readonly errors: readonly string[];
  readonly warnings: readonly Finding[];
}

/** Parses a `metrics` input that has a single `query` with these threshold keys. */
export const readGate = (query: string, keys: Readonly<Record<string, string | number | boolean>>): Gate => {
  const metrics = JSON.stringify([{ name: 'gate', query, ...keys }]);
  const result = parseConfigToSpec({ inputs: { ...GOOD_INPUTS, metrics }, unknownInputs: [], file: null }, CATALOGUE);
  const metric = 'spec' in result ? result.spec.metrics[0] : undefined;
  return {
    metric: metric?.kind === 'measured' ? metric : null,
    errors: 'issues' in result ? result.issues.map(({ at }) => at.path) : [],
    warnings: result.warnings,
  };
};
