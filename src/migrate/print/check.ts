import { Document, isSeq, visit } from 'yaml';
import { type ConfigFinding, formatFindingWithPosition } from '../../base/findings/position.ts';
import { parseConfigToSpec } from '../../config/read.ts';
import type { AdapterCatalog } from '../../config/release/routes.ts';
import type { ConfigValues, StepInputValues } from '../row.ts';

export const GENERATED_CONFIG_PATH = '.github/canary.yml';

export const formatConfigAsYaml = (values: ConfigValues): string => {
  const document = new Document(values, { aliasDuplicateObjects: false });
  const steps = document.get('steps');
  if (isSeq(steps))
    visit(steps, {
      Map: (_, step) => {
        step.flow = true;
      },
    });
  return document.toString({ lineWidth: 0 });
};

/** Returns a plausible value for a workflow expression, so that the input can be validated. */
const getSampleExpressionValue = (expression: string): string => {
  if (/_HEADERS\b/.test(expression)) return 'X-Name: value';
  if (/_ACCOUNT\b/.test(expression)) return '1';
  return /_(?:URL|WEBHOOK)\b/.test(expression) ? 'https://example.com/a' : 'v1';
};

export interface ConfigValidation {
  readonly issues: readonly ConfigFinding[];
  readonly warnings: readonly string[];
}

/**
 * Returns the errors and warnings that a release would report for this configuration, before it contacts the cluster.
 */
export const validateGeneratedConfig = (
  config: ConfigValues,
  stepInputs: StepInputValues,
  catalogue: AdapterCatalog,
): ConfigValidation => {
  // An image or a manifest that the workflow builds is unknown until it runs, so a sample image is validated instead.
  const { manifest: _, image = '$', ...otherInputs } = stepInputs;
  const inputs = Object.entries({ ...otherInputs, image: image.includes('$') ? 'example.com/app:1' : image }).map(
    ([name, text]) => [name, text.replace(/\$\{\{.*?\}\}/g, getSampleExpressionValue)],
  );
  const file = { path: GENERATED_CONFIG_PATH, text: formatConfigAsYaml(config) };
  const configResult = parseConfigToSpec({ inputs: Object.fromEntries(inputs), unknownInputs: [], file }, catalogue);
  return {
    issues: configResult.kind === 'invalid' ? configResult.issues : [],
    warnings: configResult.warnings.map(formatFindingWithPosition),
  };
};
