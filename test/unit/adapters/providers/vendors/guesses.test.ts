import { describe, expect, test } from 'vitest';
import { buildVendorSpec, parseVendorInputs } from '../../../../conformance/count-store-subject.ts';
import { ALB_UNANSWERED_METRIC, buildProviderInputs, getProviderExample } from '../../../../sandbox/stores/usages.ts';

type Inputs = Readonly<Record<string, string>>;

const validateVendorInputs = (
  name: string,
  inputs: Inputs,
): { readonly errors: readonly string[]; readonly warnings: readonly string[] } => {
  const result = parseVendorInputs({ ...buildProviderInputs(name, 'https://store.example'), ...inputs });
  return {
    errors: result.kind === 'invalid' ? result.issues.map(({ message }) => message) : [],
    warnings: result.warnings.map(({ message }) => message),
  };
};

const validateFailuresQuery = (name: string, failures: string) =>
  validateVendorInputs(name, {
    metrics: JSON.stringify([{ name: 'errors', requests: getProviderExample(name).requests, failures }]),
  });

const SIGNALFLOW_PREFIX = "data('a', filter=filter('d', '{{deployment}}')";

describe("validation of a vendor's `failures` query", () => {
  test.each([
    ['loki', '{pod=~"{{pods}}"} | json | line_format "{{.path}}" |= "/pay"'],
    ['loki', '{pod=~"{{pods}}"} | json | label_format a=`{{ printf "{%s}" .a }}`,b="{{ .b | lower }}" | a != ""'],
    ['loki', '{a="b"} |= "\\"app\\":\\"{{deployment}}\\""'],
    ['azure', 'AppRequests | where Name startswith "{{deployment}}/"'],
    [
      'azure',
      'AppRequests | where AppRoleName == "{{deployment}}" | join (AppExceptions | summarize count() by OperationId) on OperationId',
    ],
    ['azure', 'AppRequests | where AppRoleName == "{{deployment}}" | summarize arg_max(TimeGenerated, *) by Id'],
    ['opensearch', 'pod:/{{pods}}/ AND status:(>=500 AND <600) AND path:/v<1-3>.*/'],
    ['graphite', 'stats.{{{deployment}},other}.errors'],
    ['dynatrace', 'ext:last.mile.errors:filter(eq("workload","{{deployment}}"))'],
    ['cloudwatch', 'Sum Shop failed-requests Service={{service}}'],
    ['cloudwatch', 'Sum Shop all-requests - good-requests Service={{service}}'],
  ])('accepts the %s query %s without a warning', (name, text) => {
    expect(validateFailuresQuery(name, text)).toEqual({ errors: [], warnings: [] });
  });

  test.each([
    ['datadog', 'sum:a{pod_name:{{deployment}}-*}', 'part of a name'],
    ['opensearch', 'app:(web OR {{deployment}})', 'part of a name'],
    ['opensearch', 'pod:/{{pods}}/ AND message:(page not found)', '`NOT`'],
    ['loki', '{a="b"} |~ "{{pods}}"', 'is a regular expression'],
    ['influxdb', 'SELECT sum(a) FROM {{namespace}} WHERE pod =~ /{{pods}}/', 'not in quotes'],
    ['graphite', 'a{b="{{deployment}}"}', 'language: promql'],
    ['splunk-observability', `${SIGNALFLOW_PREFIX}, rollup='max').delta()`, 'may return a rate'],
    [
      'newrelic',
      "SELECT count(apm.service.error.count) FROM Metric WHERE service.name = 'a' AND k8s.pod.name RLIKE '{{pods}}'",
      '`sum(apm',
    ],
    ['cloudwatch', getProviderExample('cloudwatch').failures, '502 and 504'],
  ])('accepts the %s query %s with a warning: %s', (name, text, expectedText) => {
    expect(validateFailuresQuery(name, text)).toEqual({
      errors: [],
      warnings: [expect.stringContaining(expectedText)],
    });
  });

  test.each([
    ['loki', '{pod=~"{{pod}}"} | line_format "{{.path}}"', 'Did you mean `pods`'],
    ['loki', '{pod=~"{{pods}}"} | line_format "{{.path}}" | a="{{nmespace}}"', 'Did you mean `namespace`'],
    ['loki', '{pod="{{pods}}"}', 'is a regular expression'],
    ['opensearch', 'pod:/{{pods}}/ AND status >= 500', 'status:>=500'],
    ['azure', 'AppRequests | where AppRoleName == "{{deployment}}" | summarize count()', 'raw rows'],
    ['splunk-observability', `${SIGNALFLOW_PREFIX}, rollup='count')`, 'counts data points'],
    ['splunk-observability', `${SIGNALFLOW_PREFIX})`, 'must be a count'],
    ['cloudwatch', ALB_UNANSWERED_METRIC.failures.replaceAll(' - ', '-'), 'put spaces around'],
    ['cloudwatch', ALB_UNANSWERED_METRIC.failures.replace(' - ', '+'), 'cannot contain `+`'],
  ])('rejects the %s query %s: %s', (name, text, expectedText) => {
    expect(validateFailuresQuery(name, text).errors).toEqual([expect.stringContaining(expectedText)]);
  });
});

test("rejects a subtraction in CloudWatch's `requests`", () => {
  const metrics = JSON.stringify([{ ...ALB_UNANSWERED_METRIC, requests: ALB_UNANSWERED_METRIC.failures }]);

  expect(validateVendorInputs('cloudwatch', { metrics }).errors).toEqual([expect.stringContaining('only `failures`')]);
});

describe('`store-settings`', () => {
  test.each([
    ['newrelic', 'account: 1', 'https://api.newrelic.com'],
    ['newrelic', 'account: 1\nregion: EU', 'https://api.eu.newrelic.com'],
    ['newrelic', 'account: 1\nregion: jp', 'https://api.jp.newrelic.com'],
    ['cloudwatch', 'region: cn-north-1', 'https://monitoring.cn-north-1.amazonaws.com.cn'],
    ['cloudwatch', 'region: eusc-de-east-1', 'https://monitoring.eusc-de-east-1.amazonaws.eu'],
  ])('derives the %s address from the settings %j: %s', (name, settings, url) => {
    const { provider } = buildVendorSpec({ ...buildProviderInputs(name, ''), 'store-settings': settings }).providers;

    expect(provider?.address).toEqual({ kind: 'url', url });
  });

  test.each([
    ['20s', 0],
    ['2m', 0],
    ['40s', 1],
    ['90s', 1],
  ])('CloudWatch with `bucket: %s` has %i errors', (bucket, count) => {
    expect(
      validateVendorInputs('cloudwatch', { 'store-settings': `region: eu-west-1\nbucket: ${bucket}` }).errors,
    ).toHaveLength(count);
  });

  test.each([
    ['datadog', 0],
    ['splunk', 0],
    ['loki', 1],
  ])('%s with a hyphen in the `pod` setting has %i errors', (name, count) => {
    expect(validateVendorInputs(name, { 'store-settings': 'pod: pod-name' }).errors).toHaveLength(count);
  });
});

test("warns about another cloud's login at a custom URL, and rejects it at the vendor's own", () => {
  const inputs = { 'store-headers': '', 'store-login': 'aws region=eu-west-1' };

  expect(validateVendorInputs('google', inputs)).toEqual({
    errors: [],
    warnings: [expect.stringContaining('usually requires')],
  });
  expect(validateVendorInputs('google', { ...inputs, 'store-url': '' }).errors).toHaveLength(1);
});
