import { describeHeaderPatternType, formatCurlOption } from '../base/model/header-routing.ts';
import type { Plan } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import type { HeaderRouting } from '../base/model/traffic.ts';
import { boldText, type InlineText, inlineCode, inlineText, toMarkdown } from './inline.ts';

const describeHeaderOrCookieMatch = ({ kind, name, value, pattern }: HeaderRouting): InlineText => {
  if (pattern !== undefined)
    return inlineText`the header ${inlineCode(name)} ${describeHeaderPatternType(pattern)} ${inlineCode(pattern.text)}`;
  return kind === 'header'
    ? inlineText`the header ${inlineCode(`${name}: ${value}`)}`
    : inlineText`the cookie ${inlineCode(`${name}=${value}`)}`;
};

const describePreviewAnalysis = (isExcluded: boolean): string =>
  isExcluded ? 'These requests are excluded from the analysis.' : 'These requests are analysed like user traffic.';

const describeMatchedRequestsAnalysis = (headerRouting: HeaderRouting): InlineText =>
  inlineText`The cohort is every request with ${describeHeaderOrCookieMatch(headerRouting)} (${inlineCode('match')}). A cohort is not a random sample, so its metrics are shown but only a total failure triggers a rollback.`;

/**
 * Describes which requests get the new version before other users, by header or cookie. Returns null if neither
 * `preview` nor `match` is set.
 */
export const describePlannedPreview = ({ target: { preview } }: Plan): InlineText | null => {
  if (preview === undefined) return null;
  return preview.selectsRealUsers === true
    ? describeMatchedRequestsAnalysis(preview.headerRouting)
    : inlineText`Starting before the first step, requests with ${describeHeaderOrCookieMatch(preview.headerRouting)} get the new version (${inlineCode('preview')}). ${describePreviewAnalysis(preview.pod !== null)}`;
};

/**
 * True if requests with the preview header or cookie reach the canary. That also holds while the rollout is paused
 * without a running job.
 */
const isPreviewAvailable = ({ phase, traffic }: Rollout): boolean =>
  ['preparing', 'progressing', 'promoting', 'left'].includes(phase) && traffic.verified?.headerRouting != null;

/**
 * Explains how to try the new version with the `preview` header or cookie, or how the requests selected by `match` are
 * analysed. Returns null if neither applies.
 */
export const renderPreviewInstructions = (rollout: Rollout): string | null => {
  const { preview } = rollout.plan.target;
  if (preview?.selectsRealUsers === true) return toMarkdown(describeMatchedRequestsAnalysis(preview.headerRouting));
  if (preview === undefined || !isPreviewAvailable(rollout)) return null;
  // The command uses `-L`, because many sites redirect from http to https.
  const curlCommand = `curl -L ${formatCurlOption(preview.headerRouting)} ${preview.publicAddress ?? 'HOST'}`;
  const hostNote =
    preview.publicAddress === undefined
      ? inlineText`, replacing ${inlineCode('HOST')} with your site's address`
      : inlineText``;
  return toMarkdown(
    inlineText`${boldText(inlineText`Try the new version`)}: ${inlineCode(curlCommand)}${hostNote}. Any request with ${describeHeaderOrCookieMatch(preview.headerRouting)} gets it.`,
  );
};
