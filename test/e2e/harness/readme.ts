import fs from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { getValueAtPath } from './json.ts';

/** Reads `metrics` from the README's first example that contains this text. */
export const readReadmeMetrics = (text: 'preset:' | 'query:'): string => {
  const readme = fs.readFileSync(join(import.meta.dirname, '../../../README.md'), 'utf8');
  const example: unknown = parse(
    readme.match(/(?<=^```yaml\n).*?(?=^```)/gms)?.find((block) => block.includes(text)) ?? '',
  );
  const metrics = getValueAtPath(Array.isArray(example) ? example[0] : example, 'with', 'metrics');
  if (typeof metrics !== 'string') throw new Error(`README.md has no example with \`${text}\` in \`metrics: |\``);
  return metrics;
};
