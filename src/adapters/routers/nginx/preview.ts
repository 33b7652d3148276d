import { toNginxAnnotationPointer } from '../../../base/kube/nginx-ingress.ts';
import { buildHeaderPatternRegex, type HeaderPattern } from '../../../base/model/header-pattern.ts';
import { formatRegexRepetition, type RepetitionFormatter } from '../../../base/util/regex/format.ts';
import { toRegexHexEscape } from '../../../base/util/regex/parse.ts';
import type { PreviewFieldsAdapter } from '../base/preview/fields.ts';
import { listIngressPathsToService } from './ingress.ts';

/** The only cookie value that makes ingress-nginx route to the canary. No annotation can change it. */
const CANARY_COOKIE_VALUE = 'always';
const DISABLED_PREVIEW_VALUE = 'canary-rollout-closed';

/**
 * Matches the characters that ingress-nginx rejects in `canary-by-header-pattern`, such as a space, `,`, `;` and `@`
 * (internal/ingress/annotations/parser/validators.go, IsValidRegex).
 */
const REJECTED_PATTERN_CHARACTERS = /[^\w.~/:^$[\](){}*+?|&=\\-]/g;
/** Each optional repetition nests one group, and PCRE allows 250 levels by default. This length stays below that. */
const MAX_PATTERN_LENGTH = 1_400;

/** Writes `a{2,4}` as `a{2}(?:a(?:a)?)?`, because the comma of a quantifier cannot be escaped. */
const formatRepetitionWithoutComma: RepetitionFormatter = (source, min, max) => {
  if (min === max || (max ?? min) <= 1) return formatRegexRepetition(source, min, max);
  if (max === null) return `${source}{${min}}${source}*`;
  return `${source}{${min}}${`(?:${source}`.repeat(max - min)}${')?'.repeat(max - min)}`;
};

const buildPatternAnnotation = (pattern: HeaderPattern): string =>
  buildHeaderPatternRegex(pattern, formatRepetitionWithoutComma).replace(REJECTED_PATTERN_CHARACTERS, toRegexHexEscape);

/**
 * Previews use the canary Ingress's header or cookie annotations. The header takes precedence over the cookie, and both
 * over the weight. Traefik's ingress-nginx provider does the same (pkg/provider/kubernetes/ingress-nginx/build.go).
 * https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/#canary
 */
export const nginxPreviewFields: PreviewFieldsAdapter = {
  supportedPatternTypes: ['prefix', 'regex'],
  listEnablingFields: ({ kind, name, value, pattern }) => {
    if (kind === 'cookie') return [[toNginxAnnotationPointer('canary-by-cookie'), name]];
    const headerField = [toNginxAnnotationPointer('canary-by-header'), name] as const;
    if (pattern === undefined) return [headerField, [toNginxAnnotationPointer('canary-by-header-value'), value]];
    // The controller searches with PCRE, and ignores the pattern while a value is set (balancer.lua,
    // route_to_alternative_balancer). Opening therefore removes the value, and closing only has to set it.
    return [
      headerField,
      [toNginxAnnotationPointer('canary-by-header-pattern'), buildPatternAnnotation(pattern)],
      [toNginxAnnotationPointer('canary-by-header-value'), null],
    ];
  },
  listDisablingFields: ({ kind, name }) =>
    kind === 'cookie'
      ? [[toNginxAnnotationPointer('canary-by-cookie'), DISABLED_PREVIEW_VALUE]]
      : [
          [toNginxAnnotationPointer('canary-by-header'), name],
          [toNginxAnnotationPointer('canary-by-header-value'), DISABLED_PREVIEW_VALUE],
        ],
  findAddress: (object, service) => {
    const [path] = listIngressPathsToService(object, service);
    return path === undefined || path.host === '' ? null : `${path.host}${path.path}`;
  },
  describeObstacle: ({ kind, name, value, pattern }) => {
    if (pattern !== undefined && buildPatternAnnotation(pattern).length > MAX_PATTERN_LENGTH)
      return 'the pattern is too long once its ranges are written out. Use `+` instead of a range such as `{1,200}`';
    return kind === 'cookie' && value !== CANARY_COOKIE_VALUE
      ? `cookie routing supports only the value \`${CANARY_COOKIE_VALUE}\`. Use \`cookie ${name}=${CANARY_COOKIE_VALUE}\``
      : null;
  },
};
