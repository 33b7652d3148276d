import type { Finding } from '../../../src/base/findings/finding.ts';
import type { MeasuredSpec } from '../../../src/base/model/metric-spec.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { TEST_ADAPTER_CATALOG, VALID_INPUTS } from './fixtures.ts';

export interface ParsedQueryMetric {
  /** The parsed metric, or null if the config was rejected. */
  readonly metric: MeasuredSpec | null;
  /** The config path of each error. */
  readonly errors: readonly string[];
  readonly warnings: readonly Finding[];
}

/** Parses a `metrics` input that has a single `query` with these threshold keys. */
export const parseQueryMetric = (
  query: string,
  keys: Readonly<Record<string, string | number | boolean>>,
): ParsedQueryMetric => {
  const metrics = JSON.stringify([{ name: 'gate', query, ...keys }]);
  const result = parseConfigToSpec(
    { inputs: { ...VALID_INPUTS, metrics }, unknownInputs: [], file: null },
    TEST_ADAPTER_CATALOG,
  );
  const metric = result.kind === 'release' ? result.spec.metrics[0] : undefined;
  return {
    metric: metric?.kind === 'measured' ? metric : null,
    errors: result.kind === 'invalid' ? result.issues.map(({ position }) => position.path) : [],
    warnings: result.warnings,
  };
};
