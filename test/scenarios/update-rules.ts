// Rewrites the `rules` of a scenario or a table row, for `UPDATE_RULES=1`. The rest of the file keeps its formatting.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Pair, type ParsedNode, parseAllDocuments, type YAMLMap } from 'yaml';
import type { ScenarioStep } from './load.ts';

/** Returns the offsets of the first line of a key and its value, and of the line that follows them. */
const findLineRange = (text: string, { key, value }: Pair<ParsedNode, ParsedNode | null>): [number, number] => [
  text.lastIndexOf('\n', key.range[0]) + 1,
  text.indexOf('\n', (value ?? key).range[1] - 1) + 1,
];

/** Rules that are already listed keep their order, so that the scenario's subject stays first. */
export const writeScenarioRules = (step: ScenarioStep, reported: readonly string[]): void => {
  const rules = [...new Set([...step.rules.filter((rule) => reported.includes(rule)), ...reported])];
  if (rules.join() === step.rules.join()) return;

  const path = join(import.meta.dirname, step.file);
  const text = readFileSync(path, 'utf8');
  const root = parseAllDocuments(text)[0]?.contents as YAMLMap.Parsed;
  const isTableRow = !('ends' in step);
  const { items } = isTableRow ? (root.get(step.name) as YAMLMap.Parsed) : root;
  const findPair = (name: string) => items.find(({ key }) => String(key) === name);
  const rulesPair = findPair('rules');
  const anchor = rulesPair ?? findPair('ends') ?? findPair('with') ?? findPair('source');
  if (anchor === undefined) throw new Error(`${step.file} has no place for the rules of ${step.name}`);

  const [start, end] = findLineRange(text, anchor);
  const line = rules.length === 0 ? '' : `${isTableRow ? '  ' : ''}rules: [${rules.join(', ')}]\n`;
  writeFileSync(path, text.slice(0, rulesPair === undefined ? end : start) + line + text.slice(end));
};
