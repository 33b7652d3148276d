import type { ActionInputs } from '../harness/action.ts';
import {
  expectAllServedByVersion,
  expectReleaseOutcome,
  formatSampleFailures,
  selectFailedSamples,
} from './assertions.ts';
import { pollUntilTrue } from './cluster.ts';
import type { CaseNamespace } from './scene.ts';

const WATCHDOG_AFTER_MS = 30_000;
/** Allows for one watchdog poll, kubectl under its CPU limit, and Traefik's 2 s throttle. */
const MARGIN_MS = 25_000;

export const buildRealWatchdogInputs = ({ images }: CaseNamespace): ActionInputs => ({
  weights: '50',
  interval: '5m',
  'watchdog-image': images.byDigest('kubectl'),
  'watchdog-service-account': 'canary-watchdog',
  'watchdog-after': `${WATCHDOG_AFTER_MS / 1000}s`,
});

/**
 * Follows the setup steps of docs/operate/watchdog.md. Returns the watchdog's own Role and RoleBinding without applying
 * them.
 */
export const prepareWatchdogAccount = async (
  scene: CaseNamespace,
  inputs: ActionInputs = buildRealWatchdogInputs(scene),
): Promise<string> => {
  await scene.kubectl(['create', 'serviceaccount', 'canary-watchdog']);
  const { summary } = await scene.start('v2', { ...inputs, command: 'plan' }).done;
  const extractYamlBlocks = (text: string): readonly string[] =>
    [...text.matchAll(/```yaml\n(.*?)```/gs)].map(([, yaml = '']) => yaml);
  const isForWatchdog = (yaml: string): boolean => yaml.includes('name: "canary-watchdog"');
  // The first plan is rejected. It prints the runner's Role with permissions for Jobs, and the watchdog's Role with it.
  const documents = extractYamlBlocks(summary).flatMap((yaml) => yaml.split(/^---\n/m));
  for (const yaml of documents) if (!isForWatchdog(yaml)) await scene.kubectl(['apply', '-f', '-'], yaml);
  const plan = await scene.start('v2', { ...inputs, command: 'plan' }).done;
  const role = extractYamlBlocks(plan.summary).find(isForWatchdog);
  if (role === undefined) throw new Error(`\`command: plan\` printed no Role for the watchdog: ${plan.summary}`);
  return role;
};

export const readCanaryWeight = async (scene: CaseNamespace): Promise<number> => {
  const path = '{.spec.rules[0].backendRefs[?(@.name=="checkout-canary")].weight}';
  return Number(await scene.kubectl(['get', 'httproute/checkout', '-o', `jsonpath=${path}`]));
};

/** Reads the pod's condition, because the Job controller batches its updates, so `status.ready` lags by a second. */
const readWatchdogReadyCondition = (scene: CaseNamespace): Promise<string> => {
  const path = '{.items[*].status.conditions[?(@.type=="Ready")].status}';
  return scene.kubectl(['get', 'pods', '-l', 'job-name=checkout-canary-watchdog', '-o', `jsonpath=${path}`]);
};

export const runLostRunnerCase = async (scene: CaseNamespace): Promise<void> => {
  await scene.kubectl(['apply', '-f', '-'], await prepareWatchdogAccount(scene));
  const action = scene.start('v2', buildRealWatchdogInputs(scene));
  try {
    await pollUntilTrue('the first weight', 180_000, async () => (await readCanaryWeight(scene)) > 0);
    const ready = await readWatchdogReadyCondition(scene);
    scene.claim('the watchdog is ready when traffic shifts', ready === 'True', `Ready=${ready}`);
  } finally {
    action.kill('SIGKILL');
    await scene.finish('v2', action);
  }
  const { endedAt } = await action.done;
  const deadline = endedAt + WATCHDOG_AFTER_MS + MARGIN_MS;
  const samples = await scene.samples(endedAt, deadline + 10_000);
  const lastMs = Math.max(0, ...samples.filter(({ version }) => version === 'v2').map(({ at }) => at - endedAt));
  // The Lease was last renewed up to 10 s before the kill.
  const isInTime = lastMs >= WATCHDOG_AFTER_MS - 12_000 && lastMs <= WATCHDOG_AFTER_MS + MARGIN_MS;
  scene.claim(
    'the canary loses its traffic after `watchdog-after`',
    isInTime,
    `last request ${lastMs / 1000} s after the kill`,
  );
  expectAllServedByVersion(
    scene,
    'all traffic is on stable afterwards',
    samples.filter(({ at }) => at > deadline),
    'v1',
  );
  scene.claim('no request fails', selectFailedSamples(samples).length === 0, formatSampleFailures(samples));
};

export const runMissingWatchdogRoleCase = async (scene: CaseNamespace): Promise<void> => {
  await prepareWatchdogAccount(scene);
  const release = await scene.release('v2', { ...buildRealWatchdogInputs(scene), interval: '10s' });
  expectReleaseOutcome(scene, release, 'rolled-back, watchdog-not-ready');
  const reason = release.run.outputs['reason'] ?? '';
  scene.claim('the reason names RBAC', reason.includes('lacks RBAC permissions to read the Lease'), reason);
  expectAllServedByVersion(scene, 'the canary gets no traffic', release.samples, 'v1');
};
