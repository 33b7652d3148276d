import { curlOption } from '../rollout/model/cohort-text.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Cohort } from '../rollout/model/traffic.ts';
import { code, type Inline, say, strong, toMarkdown } from './inline.ts';

const cohortText = ({ kind, name, value }: Cohort): Inline =>
  kind === 'header' ? say`the header ${code(`${name}: ${value}`)}` : say`the cookie ${code(`${name}=${value}`)}`;

const evidence = (isOwn: boolean): string =>
  isOwn ? 'These requests are excluded from the analysis.' : 'These requests are analysed like user traffic.';

const cohortLine = (cohort: Cohort): Inline =>
  say`The cohort is every request with ${cohortText(cohort)} (${code('match')}). A cohort is not a random sample, so its metrics are shown but only a total failure triggers a rollback.`;

/** Who will get the new version before the others; null: nobody. */
export const previewPlanLine = ({ target: { preview } }: Plan): Inline | null => {
  if (preview === undefined) return null;
  return preview.match === true
    ? cohortLine(preview.cohort)
    : say`Starting before the first step, requests with ${cohortText(preview.cohort)} get the new version (${code('preview')}). ${evidence(preview.own !== null)}`;
};

/** Also while no job runs, where the last one left it so. */
const isOpen = ({ phase, traffic }: Rollout): boolean =>
  ['preparing', 'progressing', 'promoting', 'left'].includes(phase) && traffic.verified?.cohort != null;

/** How to try the new version while it can be tried, or how to read the step of a cohort; null: neither. */
export const previewLine = (rollout: Rollout): string | null => {
  const { preview } = rollout.plan.target;
  if (preview?.match === true) return toMarkdown(cohortLine(preview.cohort));
  if (preview === undefined || !isOpen(rollout)) return null;
  // Many sites lead from http to https.
  const line = `curl -L ${curlOption(preview.cohort)} ${preview.address ?? 'HOST'}`;
  const where = preview.address === undefined ? say`, replacing ${code('HOST')} with your site's address` : say``;
  return toMarkdown(
    say`${strong(say`Try the new version`)}: ${code(line)}${where}. Any request with ${cohortText(preview.cohort)} gets it.`,
  );
};
