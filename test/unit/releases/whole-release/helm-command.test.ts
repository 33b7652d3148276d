// biome-ignore-all lint/suspicious/noTemplateCurlyInString: shell syntax
import { expect, test } from 'vitest';
import { parseHelmCommand } from '../../../../src/releases/whole-release/helm/command.ts';
import { splitShellWords } from '../../../../src/releases/whole-release/helm/words.ts';

const ENVIRONMENT = { SHA: 'abc', KEY: 'two words; $(x)', EMPTY: '' };

test.each([
  ['a  b\nc \\\n d', ['a', 'b', 'c', 'd']],
  ['tag="$SHA" key=$KEY', ['tag=abc', 'key=two words; $(x)']],
  ["'$SHA; `x`' \"\\$SHA\" a\\ b ''", ['$SHA; `x`', '$SHA', 'a b', '']],
  ['${SHA}-1 ${EMPTY:-none} "a\\.b=c"', ['abc-1', 'none', 'a\\.b=c']],
  ['a ${SHA:+--set b="${KEY}"} ${EMPTY:+--set c="$NONE"}', ['a', '--set', 'b=two words; $(x)']],
  ['a # a comment\n b#c', ['a', 'b#c']],
])('splits %j into words as a shell does', (line, words) => {
  expect(splitShellWords(line, ENVIRONMENT)).toEqual({
    ok: true,
    value: { words, unsetVariables: [], expandedVariables: expect.any(Object) },
  });
});

test.each(['+10m', '10m50us', '600000ms', '9m60.0s'])('reads the timeout %s as Go does', (timeout) => {
  const result = parseHelmCommand(`upgrade web ./chart --timeout ${timeout}`, {});
  expect(result).toMatchObject({ value: { timeoutMs: 600_000 } });
});

test('extracts the release, namespace, timeout and chart from a Helm command', () => {
  const result = parseHelmCommand(
    'helm upgrade -i -f a.yaml --timeout 1m30s -nshop --wait --atomic=false web ./chart --set image.tag=abcdef0,key=hunter2 --set x=$NONE',
    {},
  );
  expect(result).toMatchObject({
    value: { releaseName: 'web', namespace: 'shop', timeoutMs: 90_000, chart: './chart', unsetVariables: ['NONE'] },
  });
  expect(result.ok && [result.value.args[0], result.value.hasFlag('--wait'), result.value.hasFlag('--atomic')]).toEqual(
    ['upgrade', true, false],
  );
});

test.each([
  'upgrade web . --set a=$(cat hunter2)',
  'upgrade web . && echo hunter2',
  'upgrade web . --set "a=hunter2',
  'upgrade web . --kube-token hunter2',
  'upgrade web . --dry-run',
  'uninstall web',
  'upgrade --install',
  'upgrade web . --set a=hunter2 -n',
  'upgrade web . --set a=hunter2 --version',
  'upgrade web . -f -',
  'upgrade web . --values=a.yaml,/dev/stdin',
  'upgrade web . --set-file a=-',
  'upgrade web . --set a=two hunter2',
  'upgrade web -- --dry-run=none',
  'upgrade web . -ih',
])('rejects the Helm command %j without quoting a value', (line) => {
  const result = parseHelmCommand(line, {});
  expect(result).toMatchObject({ problem: [{ rule: 'helm-arguments' }] });
  expect(JSON.stringify(result)).not.toContain('hunter2');
});

test('parses combined short Helm flags, such as `-in shop` and `-fa.yaml`', () => {
  expect(parseHelmCommand('upgrade -in shop web . -fa.yaml $EMPTY', ENVIRONMENT)).toMatchObject({
    value: {
      releaseName: 'web',
      namespace: 'shop',
      flags: [{ name: '--install' }, { name: '--values', value: 'a.yaml' }],
    },
  });
});

test.each([
  [{ HELM_KUBECONTEXT: 'staging' }, false],
  [{ HELM_KUBECONTEXT: 'production' }, true],
  [{ HELM_KUBETOKEN: 'hunter2' }, false],
  [{ HELM_KUBEAPISERVER: '', HELM_KUBEINSECURE_SKIP_TLS_VERIFY: 'false' }, true],
])('accepts the Helm variables %j with the context `production`: %s', (environment, isAccepted) => {
  const result = parseHelmCommand('upgrade web .', environment, 'production');
  expect(result.ok).toBe(isAccepted);
  expect(JSON.stringify(result)).not.toContain('hunter2');
});
