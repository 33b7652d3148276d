import { isReady } from '../../kube/objects/conditions.ts';
import { podTrouble } from '../../kube/objects/job-outcome.ts';
import { type KubeObject, refText } from '../../kube/objects/objects.ts';
import { cannotStart } from '../../kube/objects/pod-start.ts';
import type { WatchdogHealth, WatchdogPods } from '../../ports/watchdog.ts';
import type { Plan } from '../model/plan.ts';
import type { Progress } from '../model/rollout.ts';
import { jobRef } from './job.ts';

const LONGEST = 300;

const plain = (text: string): string => text.replace(/[\s\p{C}]+/gu, ' ').slice(0, LONGEST);

const causeOf = ({ watchdog }: Plan, pods: readonly KubeObject[], lastLine: string): string => {
  if (pods.length === 0)
    return `the Job has no pod. Check that the ServiceAccount ${watchdog?.serviceAccount} exists, and that no quota or admission policy rejects the pod`;
  return plain(podTrouble(pods) ?? (lastLine === '' ? 'its pod is not ready' : `its log ends with: ${lastLine}`));
};

/** Whether the watchdog has read the Lease. Its readiness probe passes only after a successful read. */
export const startupOf = (plan: Plan, health: WatchdogHealth, { pods, log }: WatchdogPods): Progress => {
  // A Job counts its ready pods only from Kubernetes 1.24 on (feature gate JobReadyPods, KEP-2879).
  if (health.kind === 'alive' || (health.kind === 'unready' && pods.some(isReady))) return { kind: 'done' };
  const name = `the watchdog (${refText(jobRef(plan.target))})`;
  const failed = (text: string): Progress => ({
    kind: 'failed',
    code: 'watchdog-not-ready',
    reason: `${name} ${text}`,
  });
  if (health.kind === 'absent') return failed('was deleted before it read the Lease');
  if (health.kind === 'dead') return failed(`stopped before it read the Lease: ${plain(health.reason)}`);
  const hopeless = cannotStart(pods);
  if (hopeless !== null) return failed(`cannot start: ${plain(hopeless)}`);
  const lastLine = plain(log.trimEnd().split('\n').at(-1) ?? '');
  if (lastLine.includes('(Forbidden)'))
    return failed(
      `lacks RBAC permissions to read the Lease. Apply the Role and RoleBinding that \`command: plan\` prints for the ServiceAccount ${plan.watchdog?.serviceAccount}`,
    );
  return { kind: 'pending', waitingFor: `${name} to read the Lease: ${causeOf(plan, pods, lastLine)}` };
};
