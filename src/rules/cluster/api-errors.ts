// Turns a failed call of the API server into a finding.

import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import type { CallProblem } from '../../ports/cluster.ts';

const RULE_OF: Readonly<Record<CallProblem['kind'], RuleId>> = {
  conflict: 'api-rejected',
  missing: 'api-rejected',
  forbidden: 'api-forbidden',
  unauthorised: 'api-unreachable',
  throttled: 'api-unreachable',
  unreachable: 'api-unreachable',
  invalid: 'api-rejected',
};

/** Admission answers 403 too, and then no Role would help: RBAC's own words name the user and the verb (k8s.io/apiserver, responsewriters). */
const isOfAdmission = ({ kind, message }: CallProblem): boolean =>
  kind === 'forbidden' && /^admission webhook "| is forbidden: (?!User ")/.test(message);

/** k3s, kind and minikube write the address that only their own machine knows the cluster by. */
const OWN_MACHINE = /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\]|0\.0\.0\.0)(?::|\/|$)/;

/** Suggests checking the network only if a request was sent and got no response. */
const reachable = (server: string, problem: CallProblem): string => {
  const { kind } = problem;
  const local = problem.kind === 'unreachable' ? problem.local : undefined;
  if (kind === 'unauthorised')
    return `Check that ${server} is the right cluster and that the credentials are still valid.`;
  if (local === 'credential-plugin') return `Fix the credential plugin. No request was sent to ${server}.`;
  if (local === 'kubeconfig-file') return `Fix the kubeconfig. No request was sent to ${server}.`;
  return kind === 'unreachable' && OWN_MACHINE.test(server)
    ? `${server} is a local address of this runner. If the cluster runs elsewhere, set \`server\` in the kubeconfig to its external address.`
    : `Check that ${server} is the right cluster, that this runner can reach it, and that the credentials are still valid.`;
};

/** A call that went wrong, as the finding that refuses the rollout. */
export const problemFinding = (problem: CallProblem, what: string, server: string): Finding => {
  const causes = (problem.kind === 'invalid' ? problem.causes : [])
    .filter(({ message }) => !problem.message.includes(message))
    .map(({ field, message }) => `${field}: ${message}`)
    .join('; ');
  const message = causes === '' ? problem.message : `${problem.message} (${causes})`;
  const rule = isOfAdmission(problem) ? 'api-rejected' : RULE_OF[problem.kind];
  const advice = rule === 'api-unreachable' ? reachable(server, problem) : null;
  const mayPass = problem.kind === 'throttled' || (problem.kind === 'unreachable' && problem.isLasting !== true);
  return finding(rule, what, message, advice, mayPass ? { passes: 'perhaps' } : {});
};
