import { describe, expect, test } from 'vitest';
import { checkMatcherExcludesFailures } from '../../../../src/rules/metrics/ineffective-matcher.ts';
import { naming } from '../../providers/findings.ts';

const adviceFor = (matchers: string, labels: Record<string, string>) =>
  checkMatcherExcludesFailures('metric', `r{${matchers}}`, [{ labels, points: [] }]).map(
    ({ rule, advice }) => `${rule} ${advice}`,
  );

describe('a matcher that should leave failures out', () => {
  test.each([
    ['code!~"5.."', { http_code: '200' }, 'http_code'],
    ['code!~"5.."', {}, ''],
    ['code!="5xx"', { code: '200' }, '`code!~"5.."`'],
    ['code!="500"', { code: '2xx' }, '`code!~"5xx"`'],
  ])('is refused where %s meets %j', (matchers, labels, advice) => {
    expect(adviceFor(matchers, labels)).toEqual([naming('selector-keeps-failures', advice)]);
  });

  test.each(['code!~"5.."', 'code!~"5..", status!~"5.."', 'error_code!~"5.."', 'path!="/healthz"', 'canary!~".+"'])(
    'is taken as %s',
    (matchers) => {
      expect(adviceFor(matchers, { code: '200' })).toEqual([]);
    },
  );
});
