// Runs the workflow step of a scenario or of a table row, and checks what it reported.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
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
    return await release(inputs, { workspace, env: filled(step.env, values), timeoutMs: JOB_MS });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

/** Without the lines' times, and with its spaces as people type them. */
const shownOf = ({ shown, annotations, summary, outputs }: Release): string =>
  [...shown, ...annotations.map(({ message }) => message), summary, outputs['reason'] ?? ''].join('\n');

export const expectReported = (step: Step, ends: string, run: Release): void => {
  const shown = shownOf(run);

  expect(
    {
      ends: `${run.outputs['status']} ${run.outputs['reason-code']}`,
      notShown: step.shows.filter((text) => !shown.includes(text)),
      notHidden: step.hides.filter((text) => shown.includes(text)),
    },
    shown,
  ).toEqual({ ends, notShown: [], notHidden: [] });
};
