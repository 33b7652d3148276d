// Brings a suspect traffic path into the headline and the annotations of a green run.

import { type SavedFinding, toSavedFindings } from '../base/findings/saved.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import { isAboutTrafficPath, listRolloutTrafficWarnings } from '../core/rollout/status.ts';
import type { ReportSubject } from './subject.ts';

export const listTrafficWarnings = (subject: ReportSubject): readonly SavedFinding[] => {
  if (subject.kind === 'first-release' && isPromotedOrPassed(subject.status))
    return toSavedFindings(subject.findings).filter(isAboutTrafficPath);
  if (subject.kind !== 'finished' || !isPromotedOrPassed(subject.rollout.phase)) return [];
  return listRolloutTrafficWarnings(subject.rollout);
};

export const formatTrafficWarningSuffix = (subject: ReportSubject): string => {
  const [warning] = listTrafficWarnings(subject);
  return warning === undefined ? '' : ` · ⚠️ requests to ${warning.where} may fail`;
};
