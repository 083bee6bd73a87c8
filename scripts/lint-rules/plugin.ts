/** An oxlint plugin with the rules that oxlint lacks. oxlint.config.ts loads it. */
import type { RuleTester } from 'oxlint/plugins-dev';

type Rule = Parameters<RuleTester['run']>[1];
type Visitor = ReturnType<NonNullable<Rule['create']>>;

/** Works like ESLint's rule of the same name. Each option is an AST selector with its message. */
const noRestrictedSyntax: Rule = {
  meta: { schema: false },
  create(context) {
    const visitor: Visitor = {};
    for (const option of context.options) {
      const { selector, message } = option as { selector: string; message: string };
      visitor[selector] = (node) => context.report({ node, message });
    }
    return visitor;
  },
};

const noEnum: Rule = {
  create(context): Visitor {
    // Without a visitor, oxlint does not copy the file's syntax tree to JavaScript.
    if (!/\benum\b/u.test(context.sourceCode.text)) return {};
    return {
      TSEnumDeclaration: (node) => context.report({ node, message: 'Use a union of string literals.' }),
    };
  },
};

export default {
  meta: { name: 'pact' },
  rules: { 'no-enum': noEnum, 'no-restricted-syntax': noRestrictedSyntax },
};
