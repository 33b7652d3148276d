import { expect, test } from 'vitest';
import { AWS_ROLE_ARN, GOOGLE_IDENTITY_PROVIDER } from '../../../../sandbox/clouds.ts';
import { LOGIN_PROMETHEUS_URL, parseLoginOrMessages, parseLoginOrThrow } from './job.ts';

const AMAZON_PROMETHEUS_URL = 'https://aps-workspaces.eu-west-1.amazonaws.com/workspaces/ws-1';

test.each([`aws role=${AWS_ROLE_ARN}`, `aws\r\n  role: ${AWS_ROLE_ARN} # reads\r\n`])(
  'parses the AWS role from %j',
  (text) => {
    expect(parseLoginOrThrow(text, AMAZON_PROMETHEUS_URL)).toMatchObject({
      cloud: 'aws',
      roleArn: AWS_ROLE_ARN,
      region: 'eu-west-1',
      signingService: 'aps',
    });
  },
);

test.each(['aws audience=urn:ours:', 'aws\naudience: urn:ours:'])('keeps the colons in the audience of %j', (text) => {
  expect(parseLoginOrThrow(text).audience).toBe('urn:ours:');
});

test.each([
  [`role=${AWS_ROLE_ARN}`, '`aws role=ARN`'],
  [`AWS role=${AWS_ROLE_ARN}`, '`aws role=ARN`'],
  [`aws:\n  role: ${AWS_ROLE_ARN}`, '`aws role=ARN`'],
  [`aws role-to-assume=${AWS_ROLE_ARN}`, '`role`'],
  [`aws role=${AWS_ROLE_ARN}, region=eu-west-1`, '`NAME=VALUE`'],
  ['aws audience="sts"', '`NAME=VALUE`'],
  [`gcp provider=${GOOGLE_IDENTITY_PROVIDER}`, '`google`'],
  [`google workload_identity_provider=${GOOGLE_IDENTITY_PROVIDER}`, '`provider`'],
])('rejects the login %j, and shows %s', (text, documentedForm) => {
  expect(() => parseLoginOrThrow(text)).toThrow(documentedForm);
});

test.each([
  ['aws', 'monitoring.us-gov-west-1.amazonaws.com', { signingService: 'monitoring', region: 'us-gov-west-1' }],
  ['aws', 'aps-workspaces.eusc-de-east-1.amazonaws.eu', { signingService: 'aps', region: 'eusc-de-east-1' }],
  ['aws', 'monitoring.cn-north-1.amazonaws.com.cn', { signingService: 'monitoring', region: 'cn-north-1' }],
  ['google', 'monitoring.googleapis.com', { providerOrigin: 'https://monitoring.googleapis.com' }],
  ['azure', 'a-1.usgovvirginia.prometheus.monitor.azure.us', { resource: 'https://prometheus.monitor.azure.us' }],
])("lets the config file point the %s login at the cloud's own host %s", (cloud, host, expected) => {
  expect(parseLoginOrMessages({ 'prometheus-login': cloud }, `prometheus: https://${host}`)).toMatchObject(expected);
});

test.each([
  ['aws', 'a.execute-api.eu-west-1.amazonaws.com'],
  ['aws', 'monitoring.s3-us-west-2.amazonaws.com'],
  ['aws', 'monitoring.eu-west-1.amazonaws.com.other.test'],
  ['google', 'storage.googleapis.com'],
  ['google', 'monitoring.googleapis.com.other.test'],
  ['azure', 'a.westeurope.cloudapp.azure.com'],
])('lets only the workflow, not the config file, send %s credentials to %s', (cloud, host) => {
  expect(parseLoginOrMessages({ 'prometheus-login': cloud }, `prometheus: https://${host}`)).toContain(
    'set `prometheus` as an input',
  );
  expect(parseLoginOrThrow(cloud, `https://${host}`).providerOrigin).toBe(`https://${host}`);
});

test('rejects `prometheus-login` in the config file', () => {
  expect(parseLoginOrMessages({ prometheus: LOGIN_PROMETHEUS_URL }, 'prometheus-login: aws')).toContain('config file');
});

test.each([
  ['asw', LOGIN_PROMETHEUS_URL, /start with a cloud provider/],
  [
    'aws rol=hunter2 region=hunter2 role=',
    LOGIN_PROMETHEUS_URL,
    /Did you mean `role`.*`region` must be.*`role` is empty/s,
  ],
  ['azure client-secret=hunter2 hunter2', LOGIN_PROMETHEUS_URL, /must not contain keys.*NAME=VALUE/s],
  ['aws endpoint=http://sts.test', LOGIN_PROMETHEUS_URL, /must be `https/],
  ['google service-account=a@b.test', LOGIN_PROMETHEUS_URL, /requires `provider`/],
  ['google', AMAZON_PROMETHEUS_URL, /is hosted by `aws`/],
  ['aws', 'http://127.0.0.1.other.test', /never sent over `http/],
  ['aws', 'https://a:hunter2@store.test', /already has credentials/],
  ['aws', 'service://a/b:80', /API server does not forward/],
  ['aws', '', /requires `prometheus`/],
  ['', AMAZON_PROMETHEUS_URL, /Add `prometheus-login: aws`/],
])('explains the problem with the login %j for %j, without echoing its values', (text, prometheus, expectedMessage) => {
  const message = parseLoginOrMessages({ prometheus, 'prometheus-login': text });

  expect(message).toMatch(expectedMessage);
  expect(message).not.toContain('hunter2');
});
