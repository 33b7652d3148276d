// Runs a folder of examples/ unchanged. Its manifests run the realistic app, and its workflows get only the RBAC
// permissions that it grants.
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { App } from '../app/app.ts';
import { runWithUserTraffic } from '../app/release.ts';
import type { Exporter, Scenario } from '../app/scenario.ts';
import { isAllowedByRbac } from '../cluster/access.ts';
import { buildDataPlaneRouteKey } from '../cluster/gateway.ts';
import type { KubeObject } from '../cluster/objects.ts';
import type { Sandbox } from '../index.ts';
import type { RunEvent } from '../runner/index.ts';
import { createScratchFolder } from '../scratch.ts';
import { type Example, listGrantedRules } from './folder.ts';
import { runWorkflow, type StepRun, type StepRunner } from './jobs.ts';
import { runShellStep } from './shell.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** The commit that is released, its image, and its pull request. `mona` has write access. */
export const EXAMPLE_COMMIT = 'f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345';
export const EXAMPLE_IMAGE = `ghcr.io/acme/checkout:${EXAMPLE_COMMIT}`;
export const EXAMPLE_PULL_NUMBER = 7;

/** The route kinds that the sandbox has a data plane for, and the exporter whose metrics Prometheus has for each. */
const EXPORTERS_BY_ROUTE_KIND: Readonly<Record<string, Exporter>> = {
  HTTPRoute: 'pods',
  Ingress: 'nginx',
  VirtualService: 'istio',
};

/**
 * The Prometheus Services of kube-prometheus-stack and of Istio's add-on, which are added to the sandbox's
 * `monitoring/prometheus`.
 */
const PROMETHEUS_SERVICES = [
  ['monitoring', 'kube-prometheus-stack-prometheus'],
  ['istio-system', 'prometheus'],
] as const;

export interface TriggerOptions {
  /** Runs only this workflow file, like the "Run workflow" button. */
  readonly file?: string;
  readonly actor?: string;
  /** The directory that `actions/checkout` provides. Defaults to the example's folder. */
  readonly workspace?: string;
  /** By default, reviewers approve at once. */
  readonly review?: StepRunner['review'];
  readonly onLine?: (line: string) => void;
}

export interface RunningExample {
  readonly sandbox: Sandbox;
  readonly app: App;
  /** Runs the workflows that this event starts. */
  trigger(event: RunEvent, options?: TriggerOptions): Promise<readonly StepRun[]>;
}

/** The sandbox does not serve this kind. The e2e suite `examples` applies it to a real API server. */
const isIstioGateway = ({ apiVersion, kind }: KubeObject): boolean =>
  kind === 'Gateway' && apiVersion.startsWith('networking.istio.io/');

const installPrometheus = ({ cluster, prometheus }: Sandbox): void => {
  for (const [namespace, name] of PROMETHEUS_SERVICES) {
    const spec = { ports: [{ name: 'http', port: 9090 }] };
    cluster.apply([{ apiVersion: 'v1', kind: 'Service', metadata: { name, namespace }, spec }]);
    cluster.proxied.set(`${namespace}/${name}:9090`, prometheus.url);
  }
};

const createShellStepRunner =
  (example: Example, { cluster }: Sandbox, kubeconfig: string, temp: string, workspace: string): StepRunner['shell'] =>
  (script, env, isCheckedOut) => {
    const user = { user: 'canary-rollout', rules: listGrantedRules(example.rbac) };
    const request = { verb: 'get', group: 'apps', resource: 'deployments', name: '', namespace: 'shop' };
    return runShellStep({
      ...{ script, env, temp: mkdtempSync(join(temp, 'step-')), workspace: isCheckedOut ? workspace : temp },
      kubeconfig: isAllowedByRbac(user, request) ? kubeconfig : 'none',
      deployments: cluster.list('apps/v1', 'Deployment', 'shop'),
    });
  };

const createWorkflowTrigger = (example: Example, sandbox: Sandbox, temp: string): RunningExample['trigger'] => {
  const { cluster } = sandbox;
  const secrets = { KUBECONFIG: cluster.kubeconfig(cluster.token('canary-rollout', listGrantedRules(example.rbac))) };
  return async (event, { file, actor = 'mona', review = async () => true, workspace = example.path, onLine } = {}) => {
    const { inputs } = event.payload as { readonly inputs?: object };
    const github = { sha: event.sha ?? EXAMPLE_COMMIT, event: event.payload, event_name: event.name };
    const contexts = { secrets, inputs, github, runner: { temp } };
    const shell = createShellStepRunner(example, sandbox, secrets.KUBECONFIG, temp, workspace);
    const triggeredWorkflows = example.workflows.filter(
      (workflow) => event.name in workflow.on && workflow.file === (file ?? workflow.file),
    );
    const runs = triggeredWorkflows.map((workflow) => {
      const env = {
        // A hosted runner has no kubeconfig, and the sandbox's default is the admin's.
        KUBECONFIG: '',
        GITHUB_ACTOR: actor,
        GITHUB_TRIGGERING_ACTOR: actor,
        GITHUB_WORKFLOW_REF: `acme/checkout/.github/workflows/${workflow.file}@refs/heads/main`,
      };
      const action: StepRunner['action'] = async (stepInputs, isCheckedOut) => {
        const run = await sandbox.run({
          ...{ bundle: join(ROOT, 'dist/index.js'), inputs: stepInputs, event, env, timeoutMs: 6 * 3_600_000 },
          secrets: Object.values(secrets),
          ...(isCheckedOut && { workspace }),
          ...(onLine && { onLine }),
        });
        rmSync(run.temp, { recursive: true, force: true });
        return run;
      };
      return runWorkflow(workflow, contexts, { action, shell, review });
    });
    return (await Promise.all(runs)).flat();
  };
};

const getRouteKey = ({ kind, metadata }: KubeObject): string =>
  buildDataPlaneRouteKey(kind, metadata.namespace ?? '', metadata.name);

/**
 * Runs `body` while users call the example's app. The version built from `commit` behaves as the scenario says. Any
 * further route sends traffic to a healthy app with the route's name. Needs virtual time.
 */
export const runWithExample = <Value>(
  example: Example,
  scenario: Scenario,
  body: (running: RunningExample) => Promise<Value>,
  commit = EXAMPLE_COMMIT,
): Promise<Value> => {
  const [route, ...others] = example.manifests.filter(({ kind }) => kind in EXPORTERS_BY_ROUTE_KIND);
  const deployed = {
    objects: example.manifests.filter((object) => !isIstioGateway(object)),
    newImage: EXAMPLE_IMAGE.replace(EXAMPLE_COMMIT, commit),
    route: route === undefined ? null : getRouteKey(route),
    others: others.map((otherRoute) => ({ name: otherRoute.metadata.name, route: getRouteKey(otherRoute) })),
  };
  const exporter = EXPORTERS_BY_ROUTE_KIND[route?.kind ?? ''] ?? 'pods';
  const github = { pulls: [{ number: EXAMPLE_PULL_NUMBER, headSha: commit }], roles: { mona: 'write' } } as const;
  const options = { seed: 1, github, namespaces: ['shop', 'istio-system'] };
  return runWithUserTraffic({ ...scenario, exporter }, deployed, options, (sandbox, app) => {
    installPrometheus(sandbox);
    const temp = createScratchFolder('canary-example-');
    return body({ sandbox, app, trigger: createWorkflowTrigger(example, sandbox, temp) }).finally(() =>
      rmSync(temp, { recursive: true, force: true }),
    );
  });
};
