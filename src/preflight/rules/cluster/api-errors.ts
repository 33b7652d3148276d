// Turns a failed API server call into a finding.

import type { RuleId } from '../../../base/findings/catalog/index.ts';
import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';

const RULE_BY_PROBLEM_KIND: Readonly<Record<CallProblem['kind'], RuleId>> = {
  conflict: 'api-rejected',
  missing: 'api-rejected',
  forbidden: 'api-forbidden',
  unauthorised: 'api-unreachable',
  throttled: 'api-unreachable',
  unreachable: 'api-unreachable',
  invalid: 'api-rejected',
};

/**
 * Returns true for a 403 from admission control, which no Role can fix. An RBAC denial is also a 403, but names the
 * user and the verb (k8s.io/apiserver, responsewriters).
 */
const isAdmissionRejection = ({ kind, message }: CallProblem): boolean =>
  kind === 'forbidden' && /^admission webhook "| is forbidden: (?!User ")/.test(message);

/**
 * k3s, kind and minikube write a loopback address into the kubeconfig, which works only on the machine that runs the
 * cluster.
 */
const LOOPBACK_SERVER_URL = /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\]|0\.0\.0\.0)(?::|\/|$)/;

/**
 * Returns advice for a failed connection to the API server. The advice does not mention the network if the credentials
 * were rejected, or if no request was sent.
 */
const formatConnectionAdvice = (server: string, problem: CallProblem): string => {
  const { kind } = problem;
  const localCause = problem.kind === 'unreachable' ? problem.localFault : undefined;
  if (kind === 'unauthorised')
    return `Check that ${server} is the right cluster and that the credentials are still valid.`;
  if (localCause === 'credential-plugin') return `Fix the credential plugin. No request was sent to ${server}.`;
  if (localCause === 'kubeconfig') return `Fix the kubeconfig. No request was sent to ${server}.`;
  return kind === 'unreachable' && LOOPBACK_SERVER_URL.test(server)
    ? `${server} is a local address of this machine. If the cluster runs elsewhere, set \`server\` in the kubeconfig to its external address.`
    : `Check that ${server} is the right cluster, that this machine can reach it, and that the credentials are still valid.`;
};

/** Converts a failed API server call into the finding that rejects the rollout. */
export const toApiErrorFinding = (problem: CallProblem, where: string, server: string): Finding => {
  const causes = (problem.kind === 'invalid' ? problem.causes : [])
    .filter(({ message }) => !problem.message.includes(message))
    .map(({ field, message }) => `${field}: ${message}`)
    .join('; ');
  const message = causes === '' ? problem.message : `${problem.message} (${causes})`;
  const rule = isAdmissionRejection(problem) ? 'api-rejected' : RULE_BY_PROBLEM_KIND[problem.kind];
  const advice = rule === 'api-unreachable' ? formatConnectionAdvice(server, problem) : null;
  const mayBeTransient =
    problem.kind === 'throttled' || (problem.kind === 'unreachable' && problem.isPermanent !== true);
  return createFinding(rule, { where, message, advice, ...(mayBeTransient ? { expectedRecovery: 'perhaps' } : {}) });
};
