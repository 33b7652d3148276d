import http from 'node:http';
import {
  expectClusterRestored,
  expectNoLostRequestsSince,
  expectRunStatus,
  expectStablePromoted,
  openCase,
  runActionOnStack,
} from '../harness/case.ts';
import { getStringAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import type { RequestSender, SenderResponse } from '../stack/senders.ts';
import { PORT } from '../stack/settings.ts';

const NAMESPACE = 'worker';

const sendJobToWorker = (ip: string): Promise<SenderResponse> =>
  new Promise((resolve, reject) => {
    const request = http.request({ host: ip, port: PORT.farm, method: 'POST', agent: false }, (response) => {
      response.resume();
      response.on('end', () =>
        resolve({ version: String(response.headers['x-version'] ?? 'none'), code: response.statusCode ?? 0 }),
      );
    });
    request.on('error', reject);
    request.end();
  });

/** Simulates a queue. Every running worker pod takes an equal share of the jobs, whichever Deployment owns it. */
const createMockJobQueue = ({ kube }: SuiteContext): RequestSender => {
  let workers: readonly string[] = [];
  let jobCount = 0;
  const refreshWorkers = async (): Promise<void> => {
    const { status, body } = await kube.call('GET', apiPaths.pods(NAMESPACE));
    const items = status === 200 ? ((body as { items: readonly unknown[] }).items ?? []) : [];
    workers = items
      .filter(
        (pod) =>
          getStringAtPath(pod, 'status', 'phase') === 'Running' &&
          !getStringAtPath(pod, 'metadata', 'deletionTimestamp'),
      )
      .map((pod) => getStringAtPath(pod, 'status', 'podIP'));
  };
  const timer = setInterval(() => void refreshWorkers().catch(() => {}), 250);
  return {
    send: () => {
      jobCount += 1;
      const worker = workers[jobCount % workers.length];
      return worker === undefined ? Promise.resolve({ version: 'none', code: 200 }) : sendJobToWorker(worker);
    },
    close: () => clearInterval(timer),
  };
};

const runWorkerSuite = async (context: SuiteContext): Promise<void> => {
  const labels = { app: 'mailer', track: 'stable' };
  const app = buildAppDeployment({ namespace: NAMESPACE, name: 'mailer', version: '1.0', labels });
  const opened = await openCase(context, {
    namespace: NAMESPACE,
    objects: [app],
    rps: 50,
    sender: createMockJobQueue(context),
  });
  const inputs = {
    ...buildShortReleaseInputs(opened.shop, buildImageRef('mailer', '2.0'), 'mailer'),
    route: 'replicas',
    weights: '25, 50',
  };

  const badRun = await runActionOnStack(context, { ...inputs, image: buildImageRef('mailer', '2.0-bad50') });
  const failedJobs = opened.traffic.answers.filter(({ code }) => code !== 200);
  expectRunStatus(context, badRun, 'rolled-back', 'metric-failed', 1);
  const hasOnlyCanaryFailed = failedJobs.length > 0 && failedJobs.every(({ version }) => version === '2.0-bad50');
  context.claims.claim('only the bad canary failed queue jobs', hasOnlyCanaryFailed, `${failedJobs.length} jobs`);
  await expectClusterRestored(context, opened, ['Deployment/mailer']);

  const run = await runActionOnStack(context, inputs);
  const report = await opened.traffic.end();
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectNoLostRequestsSince(context, opened, run.startedAt, '2.0-bad50');
  const jobs = report.versions['2.0']?.total ?? 0;
  context.claims.claim('the new version processed queue jobs', jobs > 0, `${jobs} jobs`);
  await expectStablePromoted(context, opened, 'mailer', buildImageRef('mailer', '2.0'));
  await expectClusterRestored(context, opened, []);
};

export const workerSuite: E2eSuite = {
  name: 'worker',
  title: 'a queue worker without a Service is released with pod counts as weights',
  runsAlone: false,
  run: runWorkerSuite,
};
