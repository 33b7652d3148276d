// biome-ignore-all lint/suspicious/noTemplateCurlyInString: shell syntax
import { expect, test } from 'vitest';
import { parseHelmCommand } from '../../../src/whole-release/helm/command.ts';
import { splitShellWords } from '../../../src/whole-release/helm/words.ts';

const ENVIRONMENT = { SHA: 'abc', KEY: 'two words; $(x)', EMPTY: '' };

test.each([
  ['a  b\nc \\\n d', ['a', 'b', 'c', 'd']],
  ['tag="$SHA" key=$KEY', ['tag=abc', 'key=two words; $(x)']],
  ["'$SHA; `x`' \"\\$SHA\" a\\ b ''", ['$SHA; `x`', '$SHA', 'a b', '']],
  ['${SHA}-1 ${EMPTY:-none} "a\\.b=c"', ['abc-1', 'none', 'a\\.b=c']],
  ['a ${SHA:+--set b="${KEY}"} ${EMPTY:+--set c="$NONE"}', ['a', '--set', 'b=two words; $(x)']],
  ['a # a comment\n b#c', ['a', 'b#c']],
])('%j is split as a shell would', (line, words) => {
  expect(splitShellWords(line, ENVIRONMENT)).toEqual({
    ok: true,
    value: { words, unset: [], variables: expect.any(Object) },
  });
});

test('release, namespace and timeout are found among the flags', () => {
  const read = parseHelmCommand(
    'helm upgrade -i -f a.yaml --timeout 1m30s -nshop --wait --atomic=false web ./chart --set image.tag=abcdef0,key=hunter2 --set x=$NONE',
    {},
  );
  expect(read).toMatchObject({
    value: { release: 'web', namespace: 'shop', timeoutMs: 90_000, chart: './chart', unset: ['NONE'] },
  });
  expect(read.ok && [read.value.args[0], read.value.has('--wait'), read.value.has('--atomic')]).toEqual([
    'upgrade',
    true,
    false,
  ]);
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
])('%j is refused without quoting a value', (line) => {
  const read = parseHelmCommand(line, {});
  expect(read).toMatchObject({ problem: [{ rule: 'helm-arguments' }] });
  expect(JSON.stringify(read)).not.toContain('hunter2');
});

test('short flags can share a word with each other and with a value', () => {
  expect(parseHelmCommand('upgrade -in shop web . -fa.yaml $EMPTY', ENVIRONMENT)).toMatchObject({
    value: { release: 'web', namespace: 'shop', flags: [{ name: '--install' }, { name: '--values', value: 'a.yaml' }] },
  });
});

test.each([
  [{ HELM_KUBECONTEXT: 'staging' }, false],
  [{ HELM_KUBECONTEXT: 'production' }, true],
  [{ HELM_KUBETOKEN: 'hunter2' }, false],
  [{ HELM_KUBEAPISERVER: '', HELM_KUBEINSECURE_SKIP_TLS_VERIFY: 'false' }, true],
])('with the context production, the variables %j are accepted: %s', (environment, isAccepted) => {
  const read = parseHelmCommand('upgrade web .', environment, 'production');
  expect(read.ok).toBe(isAccepted);
  expect(JSON.stringify(read)).not.toContain('hunter2');
});
