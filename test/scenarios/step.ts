// Runs the workflow step of a scenario or of a table row, and checks what it reported.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { RULE_CATALOG } from '../../src/findings/catalog/index.ts';
import type { Inputs, Release, Shop } from '../acceptance/shop.ts';
import type { Step } from './load.ts';

/** In virtual time. An ALB takes two minutes for each weight. */
const JOB_MS = 30 * 60_000;

const DEFAULTS: Inputs = { image: '', route: '', deployment: '', weights: '50', interval: '3s', drain: '1s' };

/** `{{name}}` is replaced where `values` has that name; `{{pods}}` and the like are the action's own. */
const filled = (texts: Inputs, values: Inputs): Inputs => {
  const fill = (text: string): string =>
    Object.entries(values).reduce((done, [name, value]) => done.replaceAll(`{{${name}}}`, value), text);
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, fill(text)]));
};

export const runStep = async (step: Step, placeholders: Inputs, release: Shop['release']): Promise<Release> => {
  const workspace = mkdtempSync(join(tmpdir(), 'scenario-'));
  const values = { ...placeholders, workspace };
  try {
    for (const [path, text] of Object.entries(filled(step.files, values))) {
      mkdirSync(dirname(join(workspace, path)), { recursive: true });
      writeFileSync(join(workspace, path), text);
    }
    const inputs = { ...DEFAULTS, ...filled(step.with, values) };
    // Without this, a manifest with a mistake would start the machine's kubectl, for which virtual time does not wait.
    const env = { PATH: workspace, ...filled(step.env, values) };
    return await release(inputs, { workspace, env, timeoutMs: JOB_MS });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

/** Without the lines' times, and with its spaces as people type them. */
const shownOf = ({ shown, annotations, summary, outputs }: Release): string =>
  [...shown, ...annotations.map(({ message }) => message), summary, outputs['reason'] ?? ''].join('\n');

/** `[rule-id]`, as it is printed after a message, or escaped for Markdown. */
const PRINTED_ID = new RegExp(`(?:\\[|&#91;)(${Object.keys(RULE_CATALOG).join('|')})(?:\\]|&#93;)`, 'g');

export const expectReported = (step: Step, ends: string, run: Release): void => {
  const shown = shownOf(run);
  // An id counts as reported whether it is in `result` or only printed.
  const printed = [...shown.matchAll(PRINTED_ID)].map(([, rule]) => rule);
  const rules = [...new Set([...run.result.findings.map(({ rule }) => rule), ...printed])].sort();
  // A word in a rule id is not the data that `shows` and `hides` are about.
  const text = shown.replaceAll(PRINTED_ID, '');

  expect(
    {
      ends: `${run.outputs['status']} ${run.outputs['reason-code']}`,
      rules,
      notFound: step.rules.filter((rule) => !rules.includes(rule)),
      notShown: step.shows.filter((one) => !text.includes(one)),
      notHidden: step.hides.filter((one) => text.includes(one)),
    },
    shown,
  ).toEqual({ ends, rules: step['only-rules']?.toSorted() ?? rules, notFound: [], notShown: [], notHidden: [] });
};
