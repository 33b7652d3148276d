// Runs the workflow step of a scenario or a table row, and checks its output.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { RULE_CATALOG } from '../../src/base/findings/catalog/index.ts';
import type { ReleaseRun, Shop, StepInputs } from '../acceptance/harness/shop.ts';
import type { ScenarioStep } from './load.ts';
import { writeScenarioRules } from './update-rules.ts';

/** The timeout is in virtual time. It is long because an ALB takes two minutes for each weight. */
const JOB_TIMEOUT_MS = 30 * 60_000;

const DEFAULT_INPUTS: StepInputs = { image: '', route: '', deployment: '', weights: '50', interval: '3s', drain: '1s' };

/** Replaces each `{{name}}` that is in `values`. The action's own placeholders, such as `{{pods}}`, are left alone. */
const fillPlaceholders = (texts: StepInputs, values: StepInputs): StepInputs => {
  const fill = (text: string): string =>
    Object.entries(values).reduce((result, [name, value]) => result.replaceAll(`{{${name}}}`, value), text);
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, fill(text)]));
};

let workspaceCount = 0;

export const runScenarioStep = async (
  step: ScenarioStep,
  placeholders: StepInputs,
  release: Shop['release'],
): Promise<ReleaseRun> => {
  // `mkdtemp` is not used, because the action masks some of its names as secrets, so that recordings would differ.
  const workspace = join(tmpdir(), `scenario-${process.pid}-${++workspaceCount}`);
  mkdirSync(workspace);
  const values = { ...placeholders, workspace };
  try {
    for (const [path, text] of Object.entries(fillPlaceholders(step.files, values))) {
      mkdirSync(dirname(join(workspace, path)), { recursive: true });
      writeFileSync(join(workspace, path), text);
    }
    const inputs = { ...DEFAULT_INPUTS, ...fillPlaceholders(step.with, values) };
    // PATH is overridden, because an invalid manifest would start the machine's kubectl, and virtual time does not wait
    // for it.
    const env = { PATH: workspace, ...fillPlaceholders(step.env, values) };
    return await release(inputs, { workspace, env, timeoutMs: JOB_TIMEOUT_MS });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

/** Joins the log lines, the annotations, the summary and the `reason` output. */
const collectShownText = ({ shown, annotations, summary, outputs }: ReleaseRun): string =>
  [...shown, ...annotations.map(({ message }) => message), summary, outputs['reason'] ?? ''].join('\n');

/** Matches `[rule-id]` as it is printed after a message, plain or escaped for Markdown. */
const PRINTED_RULE_ID_PATTERN = new RegExp(`(?:\\[|&#91;)(${Object.keys(RULE_CATALOG).join('|')})(?:\\]|&#93;)`, 'g');

/** Lists the rule ids that are in `result` or only printed. A setup rule is included only if the scenario lists it. */
const listReportedRules = (step: ScenarioStep, run: ReleaseRun, shown: string): readonly string[] => {
  const rules = new Set(run.result.findings.map(({ rule }) => rule));
  for (const [, rule = ''] of shown.matchAll(PRINTED_RULE_ID_PATTERN)) rules.add(rule);
  for (const rule of step.setupRules) if (!step.rules.includes(rule)) rules.delete(rule);
  return [...rules].sort();
};

export const expectScenarioOutput = (step: ScenarioStep, ends: string, run: ReleaseRun): void => {
  const shown = collectShownText(run);
  const rules = listReportedRules(step, run, shown);
  const isUpdate = Boolean(process.env['UPDATE_RULES']);
  if (isUpdate) writeScenarioRules(step, rules);
  // Rule ids are removed, so that their words do not match `shows` or `hides`.
  const text = shown.replaceAll(PRINTED_RULE_ID_PATTERN, '');

  expect(
    {
      ends: `${run.outputs['status']} ${run.outputs['reason-code']}`,
      rules,
      notShown: step.shows.filter((fragment) => !text.includes(fragment)),
      notHidden: step.hides.filter((fragment) => text.includes(fragment)),
    },
    shown,
  ).toEqual({ ends, rules: isUpdate ? rules : step.rules.toSorted(), notShown: [], notHidden: [] });
};
