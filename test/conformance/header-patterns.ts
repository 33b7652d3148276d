// The header patterns of the conformance suite, and the form in which each router must write them.
import type { HeaderRouting } from '../../src/base/model/traffic.ts';

export const PATTERN_ROUTINGS: readonly HeaderRouting[] = [
  { kind: 'header', name: 'x-canary', value: 'qa.', pattern: { type: 'prefix', text: 'qa.' } },
  { kind: 'header', name: 'x-canary', value: 'qa 0', pattern: { type: 'regex', text: 'qa \\d{1,2}|["`]' } },
];

const ANCHORED_REGEXES = { prefix: String.raw`^qa\..*$`, regex: String.raw`^(?:qa \d{1,2}|[\x22\x60])$` };

/** Returns a text that the JSON of the router's objects must contain while the pattern is routed. */
export const buildExpectedPatternJson = (router: string, type: 'prefix' | 'regex'): string => {
  const regex = ANCHORED_REGEXES[type];
  const quotedRegex = regex.replaceAll('\\', '\\\\');
  const nginxRegex = type === 'prefix' ? regex : String.raw`^(?:qa\x20\d{1}(?:\d)?|[\x22\x60])$`;
  const conditions: Readonly<Record<string, object | string>> = {
    'gateway-api': { type: 'RegularExpression', name: 'x-canary', value: regex },
    kuma: { type: 'RegularExpression', name: 'x-canary', value: regex },
    istio: { 'x-canary': type === 'prefix' ? { prefix: 'qa.' } : { regex } },
    contour: { header: { name: 'x-canary', regex } },
    gloo: { name: 'x-canary', value: regex, regex: true },
    emissary: { regex_headers: { 'x-canary': regex } },
    apisix: { op: 'RegexMatch', value: regex },
    f5: { header: 'x-canary', value: `~${quotedRegex}` },
    nginx: { 'nginx.ingress.kubernetes.io/canary-by-header-pattern': nginxRegex },
    traefik: `Regexp(\`x-canary\`, \`${regex}\`)`,
    skipper: `HeaderRegexp("x-canary", "${quotedRegex}")`,
    alb: '{"httpHeaderName":"x-canary","values":["qa.*"]}',
  };
  if (conditions[router] === undefined) throw new Error(`add the header pattern of the router ${router}`);
  return JSON.stringify(conditions[router]).slice(1, -1);
};
