// Plays examples/ingress-nginx/README.md. The commands are read from the page, and the inputs from the workflow that
// they copy. This suite stands in for `gh`, the chart repository and the Prometheus Operator.

import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { interpolateExpressions } from '../../sandbox/examples/expressions.ts';
import { EXAMPLES_ROOT, readAllExamples } from '../../sandbox/examples/folder.ts';
import type { ExampleWorkflow } from '../../sandbox/examples/jobs.ts';
import type { ActionInputs, ActionRun } from '../harness/action.ts';
import { expectNoLostRequests, expectRunStatus, expectTrafficSplits, runActionOnStack } from '../harness/case.ts';
import { getArrayAtPath, getStringAtPath } from '../harness/json.ts';
import { hasPrometheusResult, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import {
  createPortHttpSender,
  listLostRequestsSince,
  startUserTraffic,
  type UserTraffic,
  waitUntilAppResponds,
} from '../harness/traffic.ts';
import { applyStackObjects } from '../stack/meshes/mesh.ts';
import {
  applyIngressNginxChart,
  INGRESS_NGINX_CHART,
  restartIngressNginx,
  startIngressNginx,
} from '../stack/routers/ingress-nginx.ts';
import { BIN, PORT } from '../stack/settings.ts';
import { installCommonCrds } from './clusters/crds.ts';
import { INGRESS_NGINX_CASE, INGRESS_NGINX_LAG_MS } from './routers/cases/nginx.ts';
import { runWithSplitJournal } from './routers/open.ts';
import { getHelmBinaryFolder } from './whole/app.ts';

const TUTORIAL = join(EXAMPLES_ROOT, 'ingress-nginx/README.md');
const WORKFLOWS_FOLDER = 'PATH/TO/APP/.github/workflows';
const NAMESPACE = 'shop';
const GOOD_COMMIT = 'f3a91c2';
/** The fake pods of this tag fail 20% of their requests. */
const BAD_COMMIT = 'c4bad20';

/** Saves the last argument of `gh secret set NAME … --body VALUE` in the file NAME. */
const GH_MOCK = 'gh() { for value; do :; done; printf %s "$value" >"$3"; }';

/** Sets up the cluster that the tutorial assumes: ingress-nginx without metrics, and kube-prometheus-stack's Service. */
const prepareCluster = async (context: SuiteContext): Promise<void> => {
  const { stack } = context;
  // The `examples` suite gives the same ServiceAccount the permissions of the other examples.
  for (const { path } of readAllExamples())
    await stack.kubectl(['delete', '--ignore-not-found', '-f', join(path, 'rbac.yaml')]);
  await installCommonCrds(context);
  await startIngressNginx(stack);
  await applyIngressNginxChart(stack, { controller: { metrics: { enabled: false } } });
  const name = 'kube-prometheus-stack-prometheus';
  const metadata = { name, namespace: 'monitoring', labels: { app: name } };
  const spec = { selector: { app: 'prometheus' }, ports: [{ name: 'http-web', port: 9090, targetPort: 'web' }] };
  await applyStackObjects(stack, [{ apiVersion: 'v1', kind: 'Service', metadata, spec }]);
};

/** Runs the page's shell blocks, and returns the folder in which they ran. */
const runTutorialCommands = async ({ stack, claims }: SuiteContext): Promise<string> => {
  const cwd = join(stack.folders.run, 'tutorial');
  fs.mkdirSync(join(cwd, WORKFLOWS_FOLDER), { recursive: true });
  fs.cpSync(EXAMPLES_ROOT, join(cwd, 'examples'), { recursive: true });
  // Helm prefers a folder to a repository's chart of the same name.
  fs.cpSync(INGRESS_NGINX_CHART, join(cwd, 'ingress-nginx/ingress-nginx'), { recursive: true });
  const env = {
    HOME: cwd,
    KUBECONFIG: stack.kubeconfig,
    PATH: `${getHelmBinaryFolder(3)}:${BIN}:${process.env['PATH']}`,
  };
  const blocks = [...fs.readFileSync(TUTORIAL, 'utf8').matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block);
  const { stdout } = await promisify(execFile)('sh', ['-ec', [GH_MOCK, ...blocks].join('\n')], { cwd, env });
  claims.claim(
    "the commands succeed, and list Prometheus's Service",
    stdout.includes('kube-prometheus-stack-prometheus'),
    `${blocks.length} blocks`,
  );
  return cwd;
};

const readWorkflowInputs = (folder: string, sha: string): ActionInputs => {
  const { jobs }: ExampleWorkflow = parse(fs.readFileSync(join(folder, WORKFLOWS_FOLDER, 'release.yml'), 'utf8'));
  const contexts = { github: { sha }, secrets: { KUBECONFIG: fs.readFileSync(join(folder, 'KUBECONFIG'), 'utf8') } };
  const inputs = Object.entries(jobs['release']?.steps[0]?.with ?? {});
  return Object.fromEntries(inputs.map(([name, value]) => [name, interpolateExpressions(value, contexts)]));
};

const startUsers = async ({ kube, seed }: SuiteContext): Promise<UserTraffic> => {
  const sender = createPortHttpSender(PORT.ingressNginx, 'checkout.example.com');
  await waitUntilAppResponds(sender);
  const traffic = startUserTraffic({ sender, rps: 20, seed });
  const query = `count_over_time(nginx_ingress_controller_requests{exported_namespace="${NAMESPACE}", status="200"}[5m]) >= 4`;
  await kube.until('four scrapes of the traffic', () => hasPrometheusResult(query), 180_000);
  return traffic;
};

const expectOnlyAnnouncedWarnings = async ({ claims, stack }: SuiteContext, { result }: ActionRun): Promise<void> => {
  const warnings = getArrayAtPath(result, 'findings').filter(
    (finding) => getStringAtPath(finding, 'severity') === 'warning',
  );
  const rules = warnings.map((finding) => getStringAtPath(finding, 'rule'));
  claims.claim(
    'the only warnings are the two that the tutorial announces',
    rules.join() === 'router-end-of-life,rbac-unreadable',
    rules,
  );
  // The stack has the CRDs of many other projects. The Role must cover Kubernetes' own kinds and kube-prometheus-stack's.
  const otherKinds = await stack.kubectl([
    'get',
    'crds',
    '--output=jsonpath={.items[?(@.spec.group!="monitoring.coreos.com")].spec.names.kind}',
  ]);
  const [, unreadableKinds = ''] = /: (.*)\.$/.exec(getStringAtPath(warnings[1], 'message')) ?? [];
  const missingKinds = unreadableKinds.split(', ').filter((kind) => !otherKinds.split(' ').includes(kind));
  claims.claim('the Role lacks only the kinds of other projects', missingKinds.length === 0, missingKinds);
};

const planAndReleaseGoodCommit = (context: SuiteContext, inputs: ActionInputs): Promise<void> =>
  runWithSplitJournal(context, INGRESS_NGINX_CASE, NAMESPACE, async (journal) => {
    const traffic = await startUsers(context);
    expectRunStatus(context, await runActionOnStack(context, { ...inputs, command: 'plan' }), 'planned', 'planned', 0);
    const run = await runActionOnStack(context, inputs);
    expectRunStatus(context, run, 'promoted', 'completed', 0);
    await expectOnlyAnnouncedWarnings(context, run);
    expectNoLostRequests(context, await traffic.end());
    const weights = (inputs['weights'] ?? '').split(',').map((weight) => Number(weight) / 100);
    expectTrafficSplits(context, journal.held(), traffic.answers, GOOD_COMMIT, weights, INGRESS_NGINX_LAG_MS);
  });

const releaseBadCommit = async (context: SuiteContext, inputs: ActionInputs): Promise<void> => {
  const traffic = await startUsers(context);
  expectRunStatus(context, await runActionOnStack(context, inputs), 'rolled-back', 'metric-failed', 1);
  const { sent } = await traffic.end();
  const lost = listLostRequestsSince(traffic.answers, 0, BAD_COMMIT).length;
  context.claims.figure({ kind: 'requests', sent, lost });
  context.claims.claim('only the bad version fails requests', lost === 0, `${lost} other failures in ${sent} requests`);
};

export const nginxTutorialSuite: E2eSuite = {
  name: 'nginx-tutorial',
  title: 'the ingress-nginx tutorial works as written, on the real controller',
  runsAlone: true,
  components: ['ingressnginx', 'istio', 'envoygatewaycrds'],
  run: async (context) => {
    const { stack, claims } = context;
    context.opened.add(NAMESPACE);
    await prepareCluster(context);
    try {
      const folder = await runTutorialCommands(context);
      // kube-prometheus-stack reads only the ServiceMonitors that have its release label.
      const scrapeInterval = await stack.kubectl([
        'get',
        'servicemonitors',
        '--namespace=ingress-nginx',
        '--selector=release=kube-prometheus-stack',
        '--output=jsonpath={.items[0].spec.endpoints[0].interval}',
      ]);
      claims.note("the ServiceMonitor's interval", scrapeInterval);
      await restartIngressNginx(stack, scrapeInterval);
      await planAndReleaseGoodCommit(context, readWorkflowInputs(folder, GOOD_COMMIT));
      await releaseBadCommit(context, readWorkflowInputs(folder, BAD_COMMIT));
      const names = await stack.kubectl(['-n', NAMESPACE, 'get', 'ingresses,services,deployments', '-o', 'name']);
      claims.claim("the canary's objects are deleted", !names.includes('canary'), names.split('\n'));
    } finally {
      await applyIngressNginxChart(stack);
      await restartIngressNginx(stack);
    }
  },
};
