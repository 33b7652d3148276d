import { setTimeout as sleep } from 'node:timers/promises';
import type { ActionRun } from '../harness/action.ts';
import { expectClusterRestored, expectRunStatus, openCase, runActionOnStack } from '../harness/case.ts';
import { simulateIncident } from '../harness/incident.ts';
import { getArrayAtPath, getNumberAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildPresetMetricsInput } from '../harness/presets.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { PROMETHEUS_URL } from '../stack/settings.ts';

const NAMESPACE = 'after-incident';
/** Stable's error rate is so low that chance cannot roll back the good release. */
const ERROR_RATE = 0.000_01;
const INCIDENT = { errorRate: 0.5, ms: 8_000, calmMs: 6_000 } as const;
/** The bad version answers some requests with 200, so it reuses the series that counted the good canary's 200s. */
const BAD_VERSION = '3.0-bad70';
const MAX_FAILED_REQUESTS = 25;

/** Returns how many series Traefik exports for the canary Service now. */
const countCanarySeries = async (): Promise<number> => {
  const query = `traefik_service_requests_total{service=~".*${NAMESPACE}-checkout-canary.*"}`;
  const response = await fetch(`${PROMETHEUS_URL}/api/v1/query?query=${encodeURIComponent(query)}`);
  return getArrayAtPath(await response.json(), 'data', 'result').length;
};

const expectReportCountsOnlyThisCanary = (
  { claims }: SuiteContext,
  { result }: ActionRun,
  served: number,
  failed: number,
): void => {
  const reported = [
    getNumberAtPath(result, 'harm', 'canaryRequests'),
    getNumberAtPath(result, 'harm', 'canaryFailures'),
  ];
  claims.claim(
    "the report counts this canary's requests and failures, and no others",
    reported[0] === served && reported[1] === failed,
    `reported ${reported[1]} of ${reported[0]}, clients saw ${failed} of ${served}`,
  );
  const warnings = getArrayAtPath(result, 'warnings');
  const hasCounterResetWarning = warnings.some((text) => String(text).includes('Counters decreased'));
  claims.claim('no warning blames a counter reset', !hasCounterResetWarning, warnings);
};

const runAfterIncidentSuite = async (context: SuiteContext): Promise<void> => {
  const { claims } = context;
  const podAnnotations = { 'farm/error-rate': String(ERROR_RATE) };
  const objects = [
    buildAppDeployment({ namespace: NAMESPACE, name: 'checkout', version: '1.0', podAnnotations }),
    buildHttpService(NAMESPACE, 'checkout'),
    buildAppHttpRoute(NAMESPACE, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
  ];
  const testCase = await openCase(context, { namespace: NAMESPACE, objects, rps: 24 });
  const runRelease = (version: string, weights: string, interval: string): Promise<ActionRun> =>
    runActionOnStack(context, {
      ...buildShortReleaseInputs(testCase.shop, buildImageRef('checkout', version), 'checkout'),
      ...{ metrics: buildPresetMetricsInput('traefik'), weights, interval },
    });
  await simulateIncident(NAMESPACE, INCIDENT.errorRate / ERROR_RATE, INCIDENT.ms);
  await sleep(INCIDENT.calmMs);

  expectRunStatus(context, await runRelease('2.0', '50', '5s'), 'promoted', 'completed', 0);
  // The sandbox's Traefik deletes the canary's series too. This wait times out if the real Traefik keeps them.
  await context.kube.until("Traefik to delete the canary's series", async () => (await countCanarySeries()) === 0);
  const badRun = await runRelease(BAD_VERSION, '5, 50', '60s');
  const { versions } = await testCase.traffic.end();

  expectRunStatus(context, badRun, 'rolled-back', 'metric-failed', 1);
  const failed = versions[BAD_VERSION]?.non2xx ?? 0;
  claims.claim(`the bad release fails at most ${MAX_FAILED_REQUESTS} requests`, failed <= MAX_FAILED_REQUESTS, failed);
  const served = testCase.traffic.answers.filter(({ version }) => version === BAD_VERSION).length;
  expectReportCountsOnlyThisCanary(context, badRun, served, failed);
  await expectClusterRestored(context, testCase, ['HTTPRoute/checkout', 'Service/checkout']);
};

export const afterIncidentSuite: E2eSuite = {
  name: 'after-incident',
  title: "after an incident on stable, analysis of Traefik's metrics promotes a good release and rolls back a bad one",
  runsAlone: false,
  run: runAfterIncidentSuite,
};
