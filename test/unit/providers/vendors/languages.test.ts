import { describe, expect, test } from 'vitest';
import {
  bindProviderQuery,
  findPlaceholderWarning,
  findQueryPlaceholders,
} from '../../../../src/model/query-language.ts';
import { METRICS_VENDORS } from '../../../../src/providers/vendors/index.ts';

const VALUES = { deployment: 'web.eu-canary', pods: '(web-1a-|web-2b-)[a-z0-9]{2}' };
const PODS = `(${VALUES.pods})`;

const bound = (name: string, text: string, values = VALUES): string => {
  const { language } = METRICS_VENDORS.find((store) => store.name === name) ?? expect.fail(name);
  const result = bindProviderQuery(language, text, values);
  return result.ok ? result.value : `refused: ${result.problem}`;
};

const warningsOf = (name: string, text: string): readonly string[] => {
  const { language } = METRICS_VENDORS.find((store) => store.name === name) ?? expect.fail(name);
  return findQueryPlaceholders(language, text).flatMap((use) => findPlaceholderWarning(language, text, use) ?? []);
};

describe('a placeholder', () => {
  test.each([
    ['datadog', 'sum:a{d:{{deployment}}}', 'sum:a{d:web.eu-canary}'],
    ['newrelic', "a = '#' AND host RLIKE r'{{pods}}'", `a = '#' AND host RLIKE r'${PODS}'`],
    ['influxdb', 'pod =~ /{{pods}}/ AND a = 1', `pod =~ /^${PODS}$/ AND a = 1`],
    ['influxdb', 'pod =~ /^{{pods}}$/', `pod =~ /^${PODS}$/`],
    ['influxdb', 'd =~ /(a|{{deployment}})/', 'd =~ /(a|^web[.]eu-canary$)/'],
    ['azure', 'a matches regex @"{{pods}}"', `a matches regex @"^${PODS}$"`],
    ['splunk', 'a=1 | where match(pod, "{{pods}}")', `a=1 | where match(pod, "^${PODS}$")`],
    ['graphite', 'a.{{pods}}.{{deployment}}.*', 'a.{web-1a-,web-2b-}[a-z0-9][a-z0-9].web_eu-canary.*'],
    ['graphite', "seriesByTag('pod=~{{pods}}')", `seriesByTag('pod=~^${PODS}$')`],
    ['opensearch', 'a:{{deployment}} b:"{{deployment}}"', 'a:web.eu\\-canary b:"web.eu-canary"'],
    ['loki', '{a="b"} |~ "{{pods}}"', `{a="b"} |~ "${PODS}"`],
    [
      'loki',
      '{a="{{deployment}}"} | line_format "{{.path}} {{ __line__ }}"',
      '{a="web.eu-canary"} | line_format "{{.path}} {{ __line__ }}"',
    ],
    ['loki', '{pod=~`{{pods}}`}', `{pod=~\`${PODS}\`}`],
  ])('is written as %s reads it in %s', (name, text, expected) => {
    expect(bound(name, text)).toBe(expected);
  });

  test.each([
    ['datadog', 'sum:a{pod_name:{{deployment}}-*}'],
    ['newrelic', "host LIKE '{{deployment}}%'"],
    ['influxdb', 'pod =~ /{{deployment}}-.*/'],
    ['influxdb', 'pod =~ /^{{deployment}}-/'],
    ['azure', 'a startswith "{{deployment}}"'],
    ['google', 'a = starts_with("{{deployment}}")'],
    ['dynatrace', 'a:filter(prefix("pod","{{deployment}}"))'],
    ['splunk', 'index=web {{deployment}}'],
    ['opensearch', 'status:500 AND "{{deployment}}"'],
    ['loki', '{a="b"} |= "{{deployment}}"'],
  ])("gets a warning where stable's name would find the canary: %s, %s", (name, text) => {
    expect(warningsOf(name, text)).toEqual([expect.stringContaining('part of a name')]);
    expect(bound(name, text)).not.toContain('refused');
  });

  test.each(METRICS_VENDORS)('takes no value that could end a text of $name', ({ name }) => {
    for (const deployment of ['a"', "a'", 'a\\', 'a\nb', 'a}', 'a b'])
      expect(bound(name, 'a:"{{deployment}}"', { ...VALUES, deployment })).toContain(
        'would change the structure of the query',
      );
  });
});
