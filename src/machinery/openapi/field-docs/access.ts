/** `kubectl explain` descriptions of access control and API extension types, in the format that `text.ts` parses. */
export const access = () => `
@authentication.v1
SelfSubjectReview: Tells you who you are.
TokenRequest: Makes a token of a service account.
TokenReview: Tells whose token it is.
BoundObjectReference
 name The object with which the token ends.
SelfSubjectReviewStatus
 userInfo Who you are.
TokenRequestSpec
 audiences For whom the token is.
 expirationSeconds How long it holds; it can become less.
 boundObjectRef An object with which the token ends.
 attestations Tokens that prove more about who asks.
TokenRequestStatus
 token The token.
 expirationTimestamp When it ends.
TokenReviewSpec
 token The token.
 audiences Who asks; the token must be for one of these.
TokenReviewStatus
 authenticated Whether the token holds.
 user Whose it is.
 audiences Those asked for that it is for.
 error Why it could not be looked at.
UserInfo
 username The name.
 groups The groups.
 extra What else is known, by key.
@authorization.v1
LocalSubjectAccessReview: Tells whether somebody may do something in a namespace.
SelfSubjectAccessReview: Tells whether you may do something.
SelfSubjectRulesReview: Tells what you may do in a namespace.
SubjectAccessReview: Tells whether somebody may do something.
FieldSelectorAttributes LabelSelectorAttributes
 rawSelector The selector as a text.
 requirements The same, read.
NonResourceAttributes
 path The path of the URL.
 verb The method of HTTP, in small letters.
NonResourceRule
 verbs Methods of HTTP, in small letters; * for all.
 nonResourceURLs Paths; * may stand for their end.
ResourceAttributes
 namespace The namespace; empty for all, or for what has none.
 verb What is done, such as get, list or create; * for all.
 group The group; empty for core, * for all.
 version The version; * for all.
 resource The resource, in the plural; * for all.
 subresource The subresource, such as log.
 name The object; empty for all.
 fieldSelector Which of them, by field.
 labelSelector Which of them, by label.
ResourceRule
 verbs What may be done, such as get, list or create; * for all.
 apiGroups In which groups; "" for core, * for all.
 resources With what, in the plural; * for all.
 resourceNames Only with these objects; all when empty.
SelfSubjectAccessReviewSpec SubjectAccessReviewSpec
 resourceAttributes What is to be done with a resource.
 nonResourceAttributes What is to be done with another URL.
 user Who.
 groups The groups of the user.
 extra What else is known of the user, by key.
 uid The user's uid.
SelfSubjectRulesReviewSpec
 namespace The namespace.
SubjectAccessReviewStatus
 allowed Whether it is allowed.
 denied Whether it is refused, whatever others say.
 reason Why.
 evaluationError What went wrong on the way; the answer may hold all the same.
SubjectRulesReviewStatus
 resourceRules What may be done with resources.
 nonResourceRules What may be done with other URLs.
 incomplete Whether there may be more.
 evaluationError What went wrong on the way.
@rbac.v1
AggregationRule
 clusterRoleSelectors Roles whose permissions it has, by label.
ClusterRole
 aggregationRule Collects its permissions from other roles; then its own rules are overwritten.
PolicyRule
 verbs What may be done, such as get, list or create; * for all.
 apiGroups In which groups; "" for core, * for all.
 resources With what, in the plural, such as pods or pods/log; * for all.
 resourceNames Only with these objects; all when empty.
 nonResourceURLs Paths that are no resources, such as /metrics.
RoleRef
 apiGroup rbac.authorization.k8s.io.
 kind Role or ClusterRole.
Subject
 kind User, Group or ServiceAccount.
 apiGroup rbac.authorization.k8s.io; empty for service accounts.
 namespace The namespace of a service account.
@certificates.v1
CertificateSigningRequest: Asks for a certificate.
ClusterTrustBundle: Certificates of authorities that pods can trust.
PodCertificateRequest: A node asks for a certificate for one of its pods.
CertificateSigningRequestSpec
 request The request in PEM, in base64.
 signerName Who is to sign it.
 expirationSeconds How long the certificate should hold.
 usages What it is for, such as client auth.
 username Who asked. Set by the server.
 uid The uid of who asked. Set by the server.
 groups The groups of who asked. Set by the server.
 extra What else is known of who asked. Set by the server.
CertificateSigningRequestStatus
 certificate The certificate in PEM, in base64.
ClusterTrustBundleSpec
 signerName Who signs with these authorities; may be empty.
 trustBundle The certificates in PEM.
PodCertificateRequestSpec
 signerName Who is to sign it.
 podName The pod.
 podUID Its uid.
 serviceAccountName Its service account.
 serviceAccountUID That one's uid.
 nodeName Its node.
 nodeUID That one's uid.
 maxExpirationSeconds The longest life that the certificate may have.
 stubPKCS10Request A request that shows the public key and that the node has the other.
 unverifiedUserAnnotations What the pod's author tells the signer; nobody has checked it.
PodCertificateRequestStatus
 certificateChain The certificate and what leads to its authority, in PEM.
 notBefore From when it holds.
 beginRefreshAt From when the node asks for the next one.
 notAfter When it ends.
@flowcontrol.v1
FlowSchema: Which requests share a priority level.
PriorityLevelConfiguration: How many requests of a level run at a time, and which of them wait.
ExemptPriorityLevelConfiguration LimitedPriorityLevelConfiguration
 nominalConcurrencyShares Its share of all requests at a time, measured against those of other levels.
 lendablePercent How much of it others may use while it does not.
 limitResponse What happens with more requests.
 borrowingLimitPercent How much it may use of others, in percent of its own.
FlowDistinguisherMethod
 type ByUser or ByNamespace.
FlowSchemaSpec
 priorityLevelConfiguration The level.
 matchingPrecedence Of several that fit, the one with the smallest number holds.
 distinguisherMethod Who waits in turn with whom; without it, all are one.
 rules Which requests.
GroupSubject
 name The group; * for all.
LimitResponse
 type Queue or Reject.
 queuing How they wait.
NonResourcePolicyRule
 verbs Methods of HTTP, in small letters; * for all.
 nonResourceURLs Paths; * may stand for their end.
PolicyRulesWithSubjects
 subjects From whom.
 resourceRules What they do with resources.
 nonResourceRules What they do with other URLs.
PriorityLevelConfigurationSpec
 type Limited, or Exempt: its requests never wait.
 limited Settings of Limited.
 exempt Settings of Exempt.
QueuingConfiguration
 queues How many queues there are.
 handSize How many of them one who asks may fill.
 queueLengthLimit How many requests wait in one; more are refused.
ResourcePolicyRule
 verbs What is done, such as get, list or create; * for all.
 apiGroups In which groups; "" for core, * for all.
 resources With what, in the plural; * for all.
 clusterScope Whether requests without a namespace are meant.
 namespaces In which namespaces; * for all.
ServiceAccountSubject
 name The service account; * for all of the namespace.
Subject
 kind User, Group or ServiceAccount.
 user For User.
 group For Group.
 serviceAccount For ServiceAccount.
UserSubject
 name The user; * for all.
@admissionregistration.v1
MutatingAdmissionPolicy: Changes what is written, by expressions in CEL.
MutatingAdmissionPolicyBinding: Says where such a policy holds, and with what parameters.
MutatingWebhookConfiguration: Servers that are asked before something is written, and may change it.
ValidatingAdmissionPolicy: Refuses what is not to be written, by expressions in CEL.
ValidatingAdmissionPolicyBinding: Says where such a policy holds, and with what parameters.
ValidatingWebhookConfiguration: Servers that are asked before something is written, and may refuse it.
ApplyConfiguration
 expression Makes an object in CEL that is applied to the one that is written.
JSONPatch
 expression Makes a JSON patch in CEL for what is written.
AuditAnnotation
 key The annotation's key.
 valueExpression Makes its value in CEL; null for none.
ExpressionWarning
 fieldRef The expression, by the path of its field.
 warning What is wrong with its types.
MatchCondition
 expression Must be true, in CEL.
MatchResources
 namespaceSelector In which namespaces, by label.
 objectSelector Which objects, by label.
 resourceRules Which requests; one of them is enough.
 excludeResourceRules Which requests not.
 matchPolicy Equivalent for the same object in other versions, too, or Exact.
MutatingAdmissionPolicyBindingSpec ValidatingAdmissionPolicyBindingSpec
 policyName The policy.
 paramRef The objects with its parameters.
 matchResources Where it holds, within what the policy is for.
 validationActions What a refusal does: Deny, Warn or Audit.
MutatingAdmissionPolicySpec ValidatingAdmissionPolicySpec
 paramKind The kind of object that has its parameters.
 matchConstraints Which requests it is for.
 matchConditions What must hold beside, in CEL.
 variables Values that its expressions share.
 mutations What it changes, in this order.
 validations What must hold.
 failurePolicy What happens when it can not be evaluated: Fail or Ignore.
 auditAnnotations What it adds to the audit log.
 reinvocationPolicy Whether it is run again when others change the object later: Never or IfNeeded.
ParamKind
 kind The kind.
MutatingWebhook ValidatingWebhook
 name Its name, such as check.example.com.
 clientConfig Where the server is.
 rules Which requests it is asked about.
 failurePolicy What happens when it does not answer: Fail or Ignore.
 matchPolicy Equivalent for the same object in other versions, too, or Exact.
 namespaceSelector In which namespaces, by label.
 objectSelector Which objects, by label.
 sideEffects Whether being asked changes something elsewhere: None or NoneOnDryRun.
 timeoutSeconds Seconds that it has to answer.
 admissionReviewVersions Versions of the question that it knows; the first one that the server knows holds.
 reinvocationPolicy Whether it is asked again when others change the object later: Never or IfNeeded.
 matchConditions What must hold beside, in CEL.
MutatingWebhookConfiguration ValidatingWebhookConfiguration
 webhooks The servers.
Mutation
 patchType ApplyConfiguration or JSONPatch.
 applyConfiguration For ApplyConfiguration.
 jsonPatch For JSONPatch.
RuleWithOperations NamedRuleWithOperations
 resourceNames Only these objects; all when empty.
 operations CREATE, UPDATE, DELETE or CONNECT; * for all.
 apiGroups Groups; "" for core, * for all.
 apiVersions Versions; * for all.
 resources Resources, in the plural, such as pods or pods/exec; * for all.
 scope Cluster, Namespaced, or * for both.
ParamRef
 name One object, by name.
 namespace Where it is; without it, in the namespace of the request.
 selector Several objects, by label.
 parameterNotFoundAction What happens without any: Allow or Deny.
ServiceReference
 path The path of the URL.
 port The port; 443 without it.
TypeChecking
 expressionWarnings What is wrong with types, by expression.
ValidatingAdmissionPolicyStatus
 typeChecking What was found in its expressions.
Validation
 expression Must be true, in CEL.
 message What the refusal says.
 reason The refusal's reason, such as Invalid or Forbidden.
 messageExpression Makes the message in CEL.
Variable
 name The expressions have it as variables.NAME.
 expression Its value, in CEL.
WebhookClientConfig
 url Its URL, when it is not a service.
 service The service.
 caBundle Certificates of the authority that its own is from, in PEM.
@apiextensions
ConversionReview: What a server is asked that converts objects between versions.
CustomResourceColumnDefinition
 name The head of the column.
 type string, integer, number, boolean or date.
 format How clients write it.
 description What it shows.
 priority 0 is always shown; more, only in wide tables.
 jsonPath Where the value is in the object.
CustomResourceConversion
 strategy None, when only apiVersion changes, or Webhook.
 webhook The server that does it.
CustomResourceDefinitionNames
 plural The name in URLs.
 singular The name for one; without it, the kind in small letters.
 shortNames Short names for kubectl.
 kind The kind of an object.
 listKind The kind of a list; without it, the kind with List behind it.
 categories Groups that kubectl knows it by, such as all.
CustomResourceDefinitionSpec
 group Its group.
 names Its names.
 scope Cluster or Namespaced.
 versions Its versions.
 conversion How objects get from one version to another.
 preserveUnknownFields Of older versions; must be false.
CustomResourceDefinitionStatus
 acceptedNames The names that it has.
 storedVersions Versions in which objects are or were stored.
CustomResourceDefinitionVersion
 name Its name, such as v1beta1.
 served Whether it can be used.
 storage Whether objects are stored in it; one version has this.
 deprecated Whether users are warned.
 deprecationWarning What the warning says.
 schema What its objects look like.
 subresources Whether they have a status of their own, and can be scaled.
 additionalPrinterColumns Columns of its table.
 selectableFields Fields that lists can be selected by.
CustomResourceSubresourceScale
 specReplicasPath Where the wanted number is, such as .spec.replicas.
 statusReplicasPath Where the number is that there are.
 labelSelectorPath Where the selector of its pods is, as a text.
CustomResourceSubresources
 status Whether the status is written by itself, at /status.
 scale Where the numbers are that /scale shows.
CustomResourceValidation
 openAPIV3Schema The schema.
ExternalDocumentation
 description What is there.
 url Where.
JSONSchemaProps
 id Not for use.
 $schema Not for use.
 $ref Not for use.
 description What it is; kubectl explain shows it.
 type object, array, string, integer, number or boolean.
 format What a text or number stands for, such as date-time.
 title A name for people.
 default The value that it gets when it is not there.
 maximum The largest number.
 exclusiveMaximum Whether the number must be smaller than maximum.
 minimum The smallest number.
 exclusiveMinimum Whether the number must be larger than minimum.
 maxLength The most characters.
 minLength The fewest characters.
 pattern A regular expression that the text must fit.
 maxItems The most items.
 minItems The fewest items.
 uniqueItems Must be false; x-kubernetes-list-type says set instead.
 multipleOf The number must be a multiple of it.
 enum The values that there are.
 maxProperties The most properties.
 minProperties The fewest properties.
 required Properties that must be there.
 items What each item looks like.
 allOf Schemas that must all fit.
 oneOf Schemas of which one must fit, and no other.
 anyOf Schemas of which one must fit.
 not A schema that must not fit.
 properties What each property looks like.
 additionalProperties What properties look like that are not named.
 patternProperties Not for use.
 dependencies Not for use.
 additionalItems Not for use.
 definitions Not for use.
 externalDocs Where to read more.
 example An example.
 nullable Whether it can be null.
 x-kubernetes-preserve-unknown-fields Whether fields stay that the schema does not name.
 x-kubernetes-embedded-resource Whether it is a whole object, with apiVersion, kind and metadata.
 x-kubernetes-int-or-string Whether it is a number or a text.
 x-kubernetes-list-map-keys Properties that tell the items of a map-like list apart.
 x-kubernetes-list-type atomic, set or map: how changes of several owners come together.
 x-kubernetes-map-type granular or atomic: the same for an object.
 x-kubernetes-validations What must hold beside, in CEL.
SelectableField
 jsonPath Where the field is, such as .spec.color.
ServiceReference
 path The path of the URL.
 port The port; 443 without it.
ValidationRule
 rule Must be true, in CEL; self is the value.
 message What the refusal says.
 messageExpression Makes the message in CEL.
 reason The refusal's reason, such as FieldValueInvalid.
 fieldPath The field that the refusal names.
 optionalOldSelf Whether the rule also holds for new values; then oldSelf is optional.
WebhookClientConfig
 url Its URL, when it is not a service.
 service The service.
 caBundle Certificates of the authority that its own is from, in PEM.
WebhookConversion
 clientConfig Where the server is.
 conversionReviewVersions Versions of the question that it knows.
@apiregistration.v1
APIService: Another server that has a part of the API.
APIServiceSpec
 service The service that answers; without it, this server does.
 group The group.
 version The version.
 insecureSkipTLSVerify Whether its certificate is not looked at.
 caBundle Certificates of the authority that its own is from, in PEM.
 groupPriorityMinimum Groups with a higher number come first where a name is in several.
 versionPriority Versions with a higher number come first.
ServiceReference
 port The port; 443 without it.
`
