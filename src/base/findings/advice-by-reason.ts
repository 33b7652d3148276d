import type { ReasonCode } from '../model/reason.ts';
import type { Finding } from './finding.ts';

export const NO_USERS_ADVICE =
  'To release without users, generate requests with `load`, and add `on-no-data: ignore` to each metric';

/**
 * The advice for each reason code, used when a message has no advice of its own. An entry is null if the user has
 * nothing to do, or if the message always includes the advice.
 */
const NEXT_STEPS: Readonly<Record<ReasonCode, string | null>> = {
  completed: null,
  'canary-passed': null,
  'nothing-to-test': null,
  'already-failed': null,
  'already-running': null,
  planned: null,
  'metric-failed': "Find the cause in the canary's logs and metrics, and release a fixed version",
  'check-failed':
    "Read the canary's logs and release a fixed version. If the check is wrong, correct it. If the check could not run, release again",
  'metric-no-data':
    'Check that users reach the canary and that it is scraped (the `plan` command tests each metric). With little traffic, use longer intervals or larger weights',
  'canary-not-ready': "Find out from the pods' status and logs why they are not ready, and release again",
  'watchdog-not-ready':
    "Check the watchdog's image, ServiceAccount and Role, and that its pod can reach the API server. Then release again",
  'weight-not-confirmed': 'Check the route status and the logs of its controller, and release again',
  'stable-changed': 'Stop other tools from modifying the Deployment during a rollout, and release again',
  'route-changed': 'Configure the tool that owns the route to ignore the weights, and release again',
  'image-moved': 'Release by digest or with an immutable tag',
  'engine-failed': "Check the Events of the Canary or Rollout and the controller's logs, and release again",
  superseded: null,
  cancelled: 'To release it, run again',
  'aborted-by-user': 'To release it after all, run again',
  timeout: 'Raise `timeout`, or shorten the steps, and release again',
  'lock-held': 'Wait for that run, or set `lock-wait`',
  'lock-lost': 'See the report of the run that holds the lock now',
  'invalid-config': 'Fix the configuration, and run again',
  forbidden: 'Grant this RBAC permission to the user or ServiceAccount of the kubeconfig, and run again',
  'untrusted-event': 'Ask someone with write access to the repository to start the workflow',
  'deployment-not-found': 'Check `deployment`, `namespace` and the cluster of the kubeconfig',
  'service-not-found': 'Set `service` to the Service that selects the pods',
  'ambiguous-service': 'Set `service` to choose one',
  'route-not-found': 'Check the name, or omit `route` to discover the route from the Service',
  'ambiguous-route': 'Set `route` to the routes whose traffic should be split',
  'route-unsupported': 'Change the route, or split by replica count with `route: replicas`',
  'route-not-accepted': "Check the conditions in the route's status",
  'stable-not-healthy': 'Make stable healthy first',
  autoscaler: 'Fix the autoscaler of the Deployment, and run again',
  'policy-mismatch': 'Extend the policy to the canary, and run again',
  'unsafe-strategy': "Change the Deployment's strategy, and run again",
  'unsafe-labels': 'Add a label to the Service selector, and run again',
  'owned-by-controller': 'Release through the controller that owns it',
  'object-exists': 'Rename or remove that object, and run again',
  'refused-by-cluster': 'Fix what the API server rejected, and run again',
  'cluster-unreachable':
    'Check that the kubeconfig is complete and for the right cluster, that this machine can reach the API server, and that the credentials are still valid',
  'metrics-unreachable': 'Check the address of the metrics provider, and that this machine can reach it',
  'metric-not-found': 'Check the metric names and labels, and that stable gets requests',
  'metric-invalid': 'Correct the query, and run again',
  'migration-failed': 'Check the logs of the Job and the state of the database, then run again',
  'release-incomplete': 'Fix the cause and run again, or undo the release with the `rollback` command',
  'promote-failed': null,
  'stable-not-updated': null,
  'hold-expired': 'To release it, run again, and resume it within `hold`',
  'approval-timeout': 'To release it, run again, and approve it within `approval-timeout`',
  paused: null,
  'handed-over': null,
  listed: null,
  translated: null,
  swept: null,
  'sweep-failed': 'See the table in the report for the rollout and the cause',
  'no-rollout': null,
  'command-refused': null,
  'nothing-to-roll-back': 'Release the version that you want instead',
  'credentials-expire': 'Use credentials that stay valid for the whole rollout',
  'internal-error': 'Please report it, with the log of this run',
};

export const getNextStepForReason = (code: ReasonCode): string | null => NEXT_STEPS[code];

/**
 * Returns the advice of a pre-flight finding. An error without advice gets the default advice for its reason code, but
 * a warning or note does not.
 */
export const getFindingAdvice = ({ severity, code, advice, snippet }: Finding): string =>
  advice || (severity === 'error' && snippet === undefined ? (getNextStepForReason(code) ?? '') : '');
