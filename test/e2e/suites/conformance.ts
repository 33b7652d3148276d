import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openCase } from '../harness/case.ts';
import { isLeftOutOnOldest } from '../harness/features.ts';
import { getArrayAtPath, getStringAtPath, getValueAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService } from '../harness/objects.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { API_URL, PROMETHEUS_URL } from '../stack/settings.ts';

/** The conformance tests query the metrics provider about the traffic in this namespace. */
const NAMESPACE = 'measured';

const E2E_FOLDER = join(import.meta.dirname, '..');
const VITEST_PATH = join(E2E_FOLDER, '../../node_modules/vitest/vitest.mjs');

/**
 * Runs the conformance tests with vitest, and returns its JSON report. A failed test is in the report, and does not
 * throw.
 */
const runConformanceTests = async (folder: string, connection: object): Promise<unknown> => {
  const files = { entrance: join(folder, 'entrance.json'), report: join(folder, 'conformance.json') };
  fs.writeFileSync(files.entrance, JSON.stringify(connection), { mode: 0o600 });
  const args = ['run', '--root', E2E_FOLDER, '--dir', join(E2E_FOLDER, 'conformance'), '--testTimeout', '60000'];
  const env = { ...process.env, CANARY_E2E_ENTRANCE: files.entrance };
  const output = ['--reporter', 'json', '--outputFile', files.report];
  const vitestOutput = await promisify(execFile)(process.execPath, [VITEST_PATH, ...args, ...output], { env }).catch(
    String,
  );
  if (!fs.existsSync(files.report)) throw new Error(`vitest wrote no report: ${JSON.stringify(vitestOutput)}`);
  return JSON.parse(fs.readFileSync(files.report, 'utf8'));
};

export const conformanceSuite: E2eSuite = {
  name: 'conformance',
  title: 'the real API server and Prometheus pass the same conformance tests as the sandbox',
  runsAlone: false,
  run: async (context) => {
    const { claims, stack } = context;
    if (isLeftOutOnOldest(claims, 'the comparison with the sandbox', 'fieldValidation')) return;
    const route = buildAppHttpRoute(NAMESPACE, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
    const app = buildAppDeployment({ namespace: NAMESPACE, name: 'checkout', version: '1.0-bad5' });
    const objects = [app, buildHttpService(NAMESPACE, 'checkout'), route];
    const { traffic } = await openCase(context, { namespace: NAMESPACE, objects, rps: 60 });
    const metrics = { url: PROMETHEUS_URL, namespace: NAMESPACE, scrapeIntervalMs: 1000 };
    const server = { url: API_URL, ca: stack.certificate, token: stack.token };
    const results = await runConformanceTests(stack.folders.run, { ...server, metrics });
    await traffic.end();
    const tests = getArrayAtPath(results, 'testResults').flatMap((file) => getArrayAtPath(file, 'assertionResults'));
    const failedTests = tests.filter((testResult) => getValueAtPath(testResult, 'status') !== 'passed');
    for (const testResult of failedTests)
      claims.claim(
        getStringAtPath(testResult, 'fullName'),
        false,
        getValueAtPath(testResult, 'failureMessages') ?? getValueAtPath(testResult, 'status'),
      );
    const passedCount = tests.length - failedTests.length;
    claims.claim(
      'the real API server and Prometheus pass every conformance test',
      failedTests.length === 0 && passedCount > 0,
      `${passedCount} of ${tests.length} tests`,
    );
  },
};
