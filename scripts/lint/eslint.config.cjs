// The settings of ESLint, for scripts/linters. The paths start at the top of the tree.
const { recommended } = require("@eslint/js").configs;
const { browser, node } = require("globals");

const RUN_BY_NODE = ["**/*.mjs", "tests/extensions/programs/**/*.js"];

module.exports = [
  recommended,
  { files: RUN_BY_NODE, languageOptions: { globals: node } },
  { files: ["**/*.js"], ignores: RUN_BY_NODE, languageOptions: { globals: browser } },
];
