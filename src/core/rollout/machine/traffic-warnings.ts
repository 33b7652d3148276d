// Finds the warnings that keep a green run from saying that users are served.
import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { SavedFinding } from '../../../base/findings/saved.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { findWhyNotAnalysed } from './analysed.ts';

const PATH_RULES: readonly string[] = ['traffic-path-broken', 'stable-unreachable'] satisfies RuleId[];

export const isAboutTrafficPath = ({ rule }: SavedFinding): boolean => PATH_RULES.includes(rule);

export const listRolloutTrafficWarnings = (rollout: Rollout): readonly SavedFinding[] => {
  const { namespace, service } = rollout.plan.target;
  // An analysed canary has shown that its pods listen on the port.
  const isUntestedPort = ({ rule, where }: SavedFinding): boolean =>
    rule === 'service-port-lost' && where === `Service ${namespace}/${service}` && findWhyNotAnalysed(rollout) !== null;
  return rollout.record.findings.filter((finding) => isAboutTrafficPath(finding) || isUntestedPort(finding));
};
