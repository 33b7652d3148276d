import { Document, isSeq, visit } from 'yaml';
import { readSpec } from '../../config/read.ts';
import type { Catalogue } from '../../config/release/routes.ts';
import type { ConfigFinding } from '../../findings/position.ts';
import { renderFinding } from '../../findings/position.ts';
import type { Inputs, Keys } from '../row.ts';

export const CONFIG_PATH = '.github/canary.yml';

export const yamlOf = (keys: Keys): string => {
  const document = new Document(keys, { aliasDuplicateObjects: false });
  const steps = document.get('steps');
  if (isSeq(steps))
    visit(steps, {
      Map: (_, step) => {
        step.flow = true;
      },
    });
  return document.toString({ lineWidth: 0 });
};

/** What the runner could put in for an expression. */
const sampleValue = (expression: string): string => {
  if (/_HEADERS\b/.test(expression)) return 'X-Name: value';
  if (/_ACCOUNT\b/.test(expression)) return '1';
  return /_(?:URL|WEBHOOK)\b/.test(expression) ? 'https://example.com/a' : 'v1';
};

export interface Checked {
  readonly issues: readonly ConfigFinding[];
  readonly warnings: readonly string[];
}

/** What a release would say of these, before it looks at a cluster. */
export const check = (config: Keys, given: Inputs, catalogue: Catalogue): Checked => {
  // An image or a manifest that the workflow makes is known only when it runs.
  const { manifest: _, image = '$', ...others } = given;
  const inputs = Object.entries({ ...others, image: image.includes('$') ? 'example.com/app:1' : image }).map(
    ([name, text]) => [name, text.replace(/\$\{\{.*?\}\}/g, sampleValue)],
  );
  const file = { path: CONFIG_PATH, text: yamlOf(config) };
  const read = readSpec({ inputs: Object.fromEntries(inputs), unknownInputs: [], file }, catalogue);
  return { issues: 'issues' in read ? read.issues : [], warnings: read.warnings.map(renderFinding) };
};
