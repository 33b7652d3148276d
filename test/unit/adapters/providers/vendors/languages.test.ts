import { describe, expect, test } from 'vitest';
import { METRICS_VENDORS } from '../../../../../src/adapters/providers/vendors/index.ts';
import {
  bindProviderQueryPlaceholders,
  findPlaceholderWarning,
  findQueryPlaceholders,
} from '../../../../../src/base/model/query-language.ts';

const PLACEHOLDER_VALUES = { deployment: 'web.eu-canary', pods: '(web-1a-|web-2b-)[a-z0-9]{2}' };
const PODS_GROUP = `(${PLACEHOLDER_VALUES.pods})`;

const bindVendorQuery = (name: string, text: string, values = PLACEHOLDER_VALUES): string => {
  const { language } = METRICS_VENDORS.find((vendor) => vendor.name === name) ?? expect.fail(name);
  const result = bindProviderQueryPlaceholders(language, text, values);
  return result.ok ? result.value : `refused: ${result.problem}`;
};

const listPlaceholderWarnings = (name: string, text: string): readonly string[] => {
  const { language } = METRICS_VENDORS.find((vendor) => vendor.name === name) ?? expect.fail(name);
  return findQueryPlaceholders(language, text).flatMap((use) => findPlaceholderWarning(language, text, use) ?? []);
};

describe('placeholders in vendor queries', () => {
  test.each([
    ['datadog', 'sum:a{d:{{deployment}}}', 'sum:a{d:web.eu-canary}'],
    ['newrelic', "a = '#' AND host RLIKE r'{{pods}}'", `a = '#' AND host RLIKE r'${PODS_GROUP}'`],
    ['influxdb', 'pod =~ /{{pods}}/ AND a = 1', `pod =~ /^${PODS_GROUP}$/ AND a = 1`],
    ['influxdb', 'pod =~ /^{{pods}}$/', `pod =~ /^${PODS_GROUP}$/`],
    ['influxdb', 'd =~ /(a|{{deployment}})/', 'd =~ /(a|^web[.]eu-canary$)/'],
    ['azure', 'a matches regex @"{{pods}}"', `a matches regex @"^${PODS_GROUP}$"`],
    ['splunk', 'a=1 | where match(pod, "{{pods}}")', `a=1 | where match(pod, "^${PODS_GROUP}$")`],
    ['graphite', 'a.{{pods}}.{{deployment}}.*', 'a.{web-1a-,web-2b-}[a-z0-9][a-z0-9].web_eu-canary.*'],
    ['graphite', "seriesByTag('pod=~{{pods}}')", `seriesByTag('pod=~^${PODS_GROUP}$')`],
    ['opensearch', 'a:{{deployment}} b:"{{deployment}}"', 'a:web.eu\\-canary b:"web.eu-canary"'],
    ['loki', '{a="b"} |~ "{{pods}}"', `{a="b"} |~ "${PODS_GROUP}"`],
    [
      'loki',
      '{a="{{deployment}}"} | line_format "{{.path}} {{ __line__ }}"',
      '{a="web.eu-canary"} | line_format "{{.path}} {{ __line__ }}"',
    ],
    ['loki', '{pod=~`{{pods}}`}', `{pod=~\`${PODS_GROUP}\`}`],
  ])('fills in placeholders in the syntax of %s: %s', (name, text, expected) => {
    expect(bindVendorQuery(name, text)).toBe(expected);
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
  ])("warns if stable's name would also match the canary: %s, %s", (name, text) => {
    expect(listPlaceholderWarnings(name, text)).toEqual([expect.stringContaining('part of a name')]);
    expect(bindVendorQuery(name, text)).not.toContain('refused');
  });

  test.each(METRICS_VENDORS)(
    'rejects placeholder values that could break out of a string in a $name query',
    ({ name }) => {
      for (const deployment of ['a"', "a'", 'a\\', 'a\nb', 'a}', 'a b'])
        expect(bindVendorQuery(name, 'a:"{{deployment}}"', { ...PLACEHOLDER_VALUES, deployment })).toContain(
          'would change the structure of the query',
        );
    },
  );
});
