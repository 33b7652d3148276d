import { parseConfigToSpec } from '../../../src/config/read.ts';
import type { Finding } from '../../../src/findings/finding.ts';
import type { MeasuredSpec } from '../../../src/model/spec.ts';
import { CATALOGUE, GOOD_INPUTS } from './fixtures.ts';

export interface Gate {
  /** null: refused. */
  readonly metric: MeasuredSpec | null;
  /** Paths of the errors. */
  readonly errors: readonly string[];
  readonly warnings: readonly Finding[];
}

/** One `query` with its limits, read as the input `metrics`. */
export const readGate = (query: string, keys: Readonly<Record<string, string | number | boolean>>): Gate => {
  const metrics = JSON.stringify([{ name: 'gate', query, ...keys }]);
  const read = parseConfigToSpec({ inputs: { ...GOOD_INPUTS, metrics }, unknownInputs: [], file: null }, CATALOGUE);
  const metric = 'spec' in read ? read.spec.metrics[0] : undefined;
  return {
    metric: metric?.kind === 'measured' ? metric : null,
    errors: 'issues' in read ? read.issues.map(({ at }) => at.path) : [],
    warnings: read.warnings,
  };
};
