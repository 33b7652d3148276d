import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { at, listAt, textAt } from '../../harness/json.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const VITEST = join(ROOT, 'node_modules/vitest/vitest.mjs');

/** Runs the routers' unit tests and gives vitest's report; a test that fails is in the report. */
const report = async (folder: string): Promise<unknown> => {
  const file = join(folder, 'routers.json');
  const args = [
    'run',
    '--root',
    ROOT,
    '--project',
    'units',
    'test/unit/routers',
    '--reporter',
    'json',
    '--outputFile',
    file,
  ];
  const env = { ...process.env, SKIP_BUILD: '1' };
  const options = { env, cwd: ROOT, maxBuffer: 64 * 2 ** 20 };
  const said = await promisify(execFile)(process.execPath, [VITEST, ...args], options).catch(String);
  if (!fs.existsSync(file)) throw new Error(`vitest gave no report: ${JSON.stringify(said)}`);
  return JSON.parse(fs.readFileSync(file, 'utf8'));
};

/** The suite's name for a router: `router istio, VirtualService by subset` (test/conformance/router.ts). */
const isOf = (router: string, test: unknown): boolean =>
  listAt(test, 'ancestorTitles').some((title) => {
    const text = String(title);
    return text.startsWith(`router ${router}`) && !/^[\w-]/.test(text.slice(`router ${router}`.length));
  });

/** What the conformance suite says of each router, from a run of it now: `passed, 61 tests`. */
export const conformanceOf = async (
  folder: string,
  routers: readonly string[],
): Promise<ReadonlyMap<string, string>> => {
  const tests = listAt(await report(folder), 'testResults').flatMap((file) => listAt(file, 'assertionResults'));
  return new Map(
    [...new Set(routers)].map((router) => {
      const own = tests.filter((test) => isOf(router, test));
      const broken = own.filter((test) => at(test, 'status') !== 'passed').map((test) => textAt(test, 'fullName'));
      if (own.length === 0) return [router, 'no suite'];
      return [router, broken.length === 0 ? `passed, ${own.length} tests` : `${broken.length} FAILED: ${broken[0]}`];
    }),
  );
};
