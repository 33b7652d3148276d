import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { buildActionAndCliBundles } from '../../scripts/build.ts';
import { REPOSITORY_ROOT } from '../../scripts/sources.ts';

/**
 * Builds a temporary checkout, laid out like a published release, for the CLI tests. With `CLI_CHECKOUT=.` they run
 * dist/ instead.
 */
export const setup = async (project: TestProject): Promise<() => void> => {
  const folder = mkdtempSync(join(tmpdir(), 'canary-cli-'));
  const existingCheckout = process.env['CLI_CHECKOUT'];
  if (existingCheckout === undefined) {
    cpSync(await buildActionAndCliBundles(), join(folder, 'dist'), { recursive: true });
    for (const name of ['package.json', 'package-lock.json', 'bin', 'LICENSE', 'README.md'])
      cpSync(join(REPOSITORY_ROOT, name), join(folder, name), { recursive: true });
  }
  project.config.env = { ...project.config.env, CLI_CHECKOUT: existingCheckout ?? folder };
  return () => rmSync(folder, { recursive: true, force: true });
};
