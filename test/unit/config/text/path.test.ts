import { describe, expect, test } from 'vitest';
import type { Position } from '../../../../src/base/findings/finding.ts';
import {
  buildWholeInputPosition,
  createConfigFinding,
  formatFindingWithPosition,
} from '../../../../src/base/findings/position.ts';
import { DEFAULT_CONFIG_PATHS, findWorkspacePathProblem } from '../../../../src/config/text/path.ts';

describe('the path of the config file', () => {
  test.each([...DEFAULT_CONFIG_PATHS, 'canary.yml', './deploy/canary.yml', 'a/..b/c.yml', 'déploiement/canary.yml'])(
    'accepts the config path %s, which is inside the workspace',
    (path) => {
      expect(findWorkspacePathProblem(path)).toBeNull();
    },
  );

  test.each([
    '',
    '/etc/passwd',
    '../canary.yml',
    'a/../../b.yml',
    'a\\..\\b.yml',
    '\\\\host\\share.yml',
    'C:\\canary.yml',
    'c:canary.yml',
    '~/canary.yml',
    'file:///etc/passwd',
    'https://example.com/canary.yml',
    '.git/config',
    'a\nb.yml',
  ])('rejects the config path %j', (path) => {
    expect(findWorkspacePathProblem(path)).toMatch(/\S/);
  });
});

describe('formatFindingWithPosition', () => {
  const position = { file: '.github/canary.yml', line: 14, column: 9, path: 'metrics[1]' };
  const formatFindingAt = (findingPosition: Position, message = 'm'): string =>
    formatFindingWithPosition(createConfigFinding('invalid-steps', findingPosition, message));

  test('formats a finding with its rule id, and with file, line and column where known', () => {
    expect(formatFindingAt(position)).toBe('.github/canary.yml:14:9: m [invalid-steps]');
    expect(formatFindingAt({ ...position, column: null })).toBe('.github/canary.yml:14: m [invalid-steps]');
    expect(formatFindingAt(buildWholeInputPosition('weights'))).toBe('weights: m [invalid-steps]');
  });

  test('formats a finding as one line, even if its message has control characters', () => {
    expect(formatFindingAt(position, 'a\r\n::error::b\u001b[31m\u2028c\u202ed')).toBe(
      '.github/canary.yml:14:9: a ::error::b [31m c d [invalid-steps]',
    );
  });
});
