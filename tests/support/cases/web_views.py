"""The part of integration/web/test_web_views.py that other tests use too."""


CHECK = """
const [rules, done] = arguments;
const tell = (one) => one.nodes.map((node) => `${one.id}: ${node.html} ${node.failureSummary}`);
const chosen = rules ? {runOnly: rules} : {rules: Object.fromEntries(axe.getRules(["experimental"]).map(({ruleId}) => [ruleId, {enabled: true}]))};
axe.run(document, {resultTypes: ["violations"], ...chosen}).then((found) => done(found.passes.length ? found.violations.flatMap(tell) : ["nothing was checked"]));
"""
