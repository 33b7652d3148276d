import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { getArrayAtPath, getStringAtPath, getValueAtPath } from '../../harness/json.ts';

const REPOSITORY_ROOT = join(import.meta.dirname, '../../../..');
const VITEST_PATH = join(REPOSITORY_ROOT, 'node_modules/vitest/vitest.mjs');

/**
 * Runs the routers' unit tests, and returns vitest's JSON report. A failed test is in the report, and does not throw.
 */
const runRouterUnitTests = async (folder: string): Promise<unknown> => {
  const file = join(folder, 'routers.json');
  const args = [
    'run',
    '--root',
    REPOSITORY_ROOT,
    '--project',
    'quick-unit',
    'test/unit/adapters/routers',
    '--reporter',
    'json',
    '--outputFile',
    file,
  ];
  const env = { ...process.env, SKIP_BUILD: '1' };
  const options = { env, cwd: REPOSITORY_ROOT, maxBuffer: 64 * 2 ** 20 };
  const vitestOutput = await promisify(execFile)(process.execPath, [VITEST_PATH, ...args], options).catch(String);
  if (!fs.existsSync(file)) throw new Error(`vitest wrote no report: ${JSON.stringify(vitestOutput)}`);
  return JSON.parse(fs.readFileSync(file, 'utf8'));
};

/**
 * The conformance suite's titles start with the router's name, such as `router istio, VirtualService by subset`
 * (test/conformance/router.ts).
 */
const isConformanceTestOfRouter = (router: string, test: unknown): boolean =>
  getArrayAtPath(test, 'ancestorTitles').some((title) => {
    const text = String(title);
    return text.startsWith(`router ${router}`) && !/^[\w-]/.test(text.slice(`router ${router}`.length));
  });

/** Runs the conformance suite, and returns a summary for each router, such as `passed, 61 tests`. */
export const summarizeRouterConformance = async (
  folder: string,
  routers: readonly string[],
): Promise<ReadonlyMap<string, string>> => {
  const tests = getArrayAtPath(await runRouterUnitTests(folder), 'testResults').flatMap((file) =>
    getArrayAtPath(file, 'assertionResults'),
  );
  return new Map(
    [...new Set(routers)].map((router) => {
      const routerTests = tests.filter((test) => isConformanceTestOfRouter(router, test));
      const failedTests = routerTests
        .filter((test) => getValueAtPath(test, 'status') !== 'passed')
        .map((test) => getStringAtPath(test, 'fullName'));
      if (routerTests.length === 0) return [router, 'no conformance tests'];
      return [
        router,
        failedTests.length === 0
          ? `passed, ${routerTests.length} tests`
          : `${failedTests.length} FAILED: ${failedTests[0]}`,
      ];
    }),
  );
};
