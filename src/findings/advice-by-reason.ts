import type { Reason, ReasonCode } from '../rollout/model/reason.ts';
import type { Cause } from '../rollout/model/signals.ts';
import { type Advice, adviceParts } from '../util/advice.ts';
import type { Finding } from './finding.ts';

/**
 * What leads on from each reason, for messages that do not say it themselves. null: there is nothing to do, or the message
 * always says it.
 */
const NEXT_STEPS: Readonly<Record<ReasonCode, string | null>> = {
  completed: null,
  'already-running': null,
  planned: null,
  'metric-failed':
    'Find the cause in what the canary logged and in the numbers of the report, and release the mended version',
  'check-failed':
    'Look at what the canary logged, and release the mended version; if the canary is right, correct the check, and if nobody could ask it, release again',
  'metric-no-data':
    'Check that users reach the canary and that it is scraped (`command: plan` tries each metric). With little traffic, use longer intervals or larger weights. On a staging cluster without users, add `on-no-data: ignore` to the metric: it lets a version pass that the metric cannot judge',
  'canary-not-ready': 'Mend what its pods say (`pod-logs: summary` shows their last lines), and release again',
  'watchdog-not-ready':
    "Check the watchdog's image, ServiceAccount and Role, and that its pod can reach the API server. Then release again",
  'weight-not-confirmed': 'Look at the status of the route and at the log of its controller, and release again',
  'stable-changed': 'Let nothing but the release write the Deployment meanwhile, and release again',
  'route-changed': 'Let the tool that owns the route leave the weights alone, and release again',
  'image-moved': 'Release by a tag that is never moved, or by digest',
  'engine-failed': "Look at the Events of the controller's object and at its log, and release again",
  superseded: null,
  cancelled: 'To release it, run the workflow again',
  'aborted-by-user': 'To release it after all, run the workflow again',
  timeout: 'Raise `timeout`, or shorten what it waited for, and release again',
  'lock-held': 'Wait for that run, or set `lock-wait`',
  'lock-lost': 'The run that has the lock goes on: its report says how it ends',
  'invalid-config': 'Correct it, and run again',
  forbidden: 'Give the account of the kubeconfig this right, and run again',
  'untrusted-event': 'Let somebody who may write to the repository start the workflow',
  'deployment-not-found': 'See that `deployment`, `namespace` and the cluster are the right ones',
  'service-not-found': 'Name the Service that leads to the pods with `service`',
  'ambiguous-service': 'Name the Service that is meant with `service`',
  'route-not-found':
    'See that the name is right, or leave `route` out: the one that leads to the Service is looked for',
  'ambiguous-route': 'Name those that should be split with `route`',
  'route-unsupported': 'Change the route, or split by the number of pods with `route: replicas`',
  'route-not-accepted': "Look at the conditions in the route's status",
  'stable-not-healthy': 'Repair stable first',
  autoscaler: 'See to the autoscaler of stable, and run again',
  'policy-mismatch': 'Let the policy cover the canary too, and run again',
  'unsafe-strategy': "Change the Deployment's strategy, and run again",
  'unsafe-labels': 'Let the Service select by one more label, and run again',
  'owned-by-controller': 'Release through its owner',
  'object-exists': 'Rename or remove that object, and run again',
  'refused-by-cluster': 'Change what the API server names, and run again',
  'cluster-unreachable':
    'See that the kubeconfig is whole and the right one, that the runner reaches its API server, and that the credentials are still valid',
  'metrics-unreachable': 'See that the address of the metrics is right and that it can be reached from here',
  'metric-not-found': 'See that the names and labels are right and that stable gets requests',
  'metric-invalid': 'Correct the query, and run again',
  'promote-failed': null,
  'stable-not-updated': null,
  'hold-expired': 'To release it, run the workflow again, and resume it within `hold`',
  'approval-timeout': 'To release it, run the workflow again, and let somebody approve in time',
  paused: null,
  'handed-over': null,
  listed: null,
  translated: null,
  swept: null,
  'sweep-failed': 'The table of the report says which one, and why',
  'no-rollout': null,
  'command-refused': null,
  'nothing-to-roll-back': 'Release the version that you want instead',
  'credentials-expire': 'Use credentials that last as long as the rollout',
  'internal-error': 'Please report it, with the log of this job',
};

const AFTER_SIGNAL: Readonly<Record<Cause, string | null>> = {
  'client-errors':
    'Fix the new version and release it. If the new statuses are intended, such as a login or a redirect, add `client-errors: false` to the preset for this release',
  unanswered: "Look for a deadlock or an exhausted connection pool in the canary's logs, and release the fixed version",
  'no-users':
    "Look for requests in the canary's logs. If it got some, fix the hang. If it got none, split the traffic where users connect, or let clients reconnect",
  'per-route': null,
  overload:
    'Check whether stable recovered with the rollback. If it did, the new version overloads a shared dependency. If it did not, release again after the incident',
};

/** What leads on from a rollback. */
export const nextStepAfter = ({ code, cause }: Reason): string | null =>
  (cause && AFTER_SIGNAL[cause]) ?? nextStep(code);

/** Every report of a rollback leads there. */
export const ROLLED_BACK_PAGE = 'https://github.com/acme/canary-rollout/blob/v1/docs/operate/rolled-back.md';

export const nextStep = (code: ReasonCode): string | null => NEXT_STEPS[code];

/** What to do about a finding: its own advice, else what leads on from its reason. A warning may have none. */
export const adviceOf = ({ severity, code, advice }: Pick<Finding, 'severity' | 'code' | 'advice'>): Advice => {
  const own = adviceParts(advice ?? '');
  const hasOwn = own.text !== '' || own.toPaste !== '';
  return hasOwn || severity === 'warning' ? own : { text: nextStep(code) ?? '', toPaste: '' };
};

/** As a sentence: what is to be pasted stands in the job summary. */
export const adviceLine = ({ text, toPaste }: Advice): string => {
  const line = text.replace(/[:.]$/, '');
  if (toPaste === '') return line;
  if (line === '') return 'what to paste stands in the job summary';
  return /\bwrite$/i.test(line)
    ? `${line} what stands in the job summary`
    : `${line} (what to paste stands in the job summary)`;
};
