import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { BUNDLE } from './action.ts';

/**
 * Copies the bundle for this process's children, so that a rebuild during the test run does not affect them. The copy
 * is deleted on exit.
 */
export const pinBundleCopy = (): void => {
  if (!fs.existsSync(BUNDLE)) throw new Error(`there is no ${BUNDLE}: run npm run bundle first`);
  const copy = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-bundle-'));
  fs.cpSync(dirname(BUNDLE), join(copy, 'dist'), { recursive: true });
  fs.copyFileSync(join(BUNDLE, '../../action.yml'), join(copy, 'action.yml'));
  // The CLI reads its version from this file.
  fs.copyFileSync(join(import.meta.dirname, '../../../package.json'), join(copy, 'package.json'));
  process.env['CANARY_E2E_BUNDLE'] = join(copy, 'dist/index.js');
  process.on('exit', () => fs.rmSync(copy, { recursive: true, force: true }));
};
