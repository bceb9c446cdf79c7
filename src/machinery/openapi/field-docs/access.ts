/** `kubectl explain` descriptions of access control and API extension types, in the format that `text.ts` parses. */
export const access = () => `
@authentication.v1
SelfSubjectReview: Returns the user information of the authenticated caller.
TokenRequest: Requests a token for a ServiceAccount.
TokenReview: Authenticates a token and returns its user.
BoundObjectReference
 name Name of the object that the token is bound to.
SelfSubjectReviewStatus
 userInfo Identity of the caller.
TokenRequestSpec
 audiences Intended recipients of the token.
 expirationSeconds Requested token lifetime in seconds. The server may shorten it.
 boundObjectRef Object to bind the token to. Deleting the object invalidates the token.
 attestations Claims for the API server to attest. Only allowed for tokens bound to a webhook configuration.
TokenRequestStatus
 token The issued bearer token.
 expirationTimestamp Time when the token expires.
TokenReviewSpec
 token The bearer token to authenticate.
 audiences Audiences that the caller accepts. The token must match at least one.
TokenReviewStatus
 authenticated Whether the token is valid.
 user The user that the token authenticates.
 audiences The requested audiences that the token is valid for.
 error Why the token could not be verified.
UserInfo
 username Unique name of the user.
 groups Groups that the user belongs to.
 extra Additional user attributes from the authenticator.
@authorization.v1
LocalSubjectAccessReview: Checks whether a subject is authorized for an action in one namespace.
SelfSubjectAccessReview: Checks whether the caller is authorized for an action.
SelfSubjectRulesReview: Lists the caller's permissions in a namespace.
SubjectAccessReview: Checks whether a subject is authorized for an action.
FieldSelectorAttributes LabelSelectorAttributes
 rawSelector The selector as an unparsed string.
 requirements The selector as parsed requirements.
NonResourceAttributes
 path URL path to check.
 verb Lowercase HTTP method.
NonResourceRule
 verbs Allowed HTTP methods, in lowercase; * for all.
 nonResourceURLs Allowed URL paths. A trailing * is a wildcard.
ResourceAttributes
 namespace Namespace to check; empty for all namespaces or for cluster-scoped resources.
 verb API verb, such as get, list or create; * for all.
 group API group; empty for the core group, * for all.
 version API version; * for all.
 resource Plural resource name; * for all.
 subresource The subresource, such as log.
 name Object name; empty for all objects.
 fieldSelector Field selector that narrows the request.
 labelSelector Label selector that narrows the request.
ResourceRule
 verbs Allowed verbs, such as get, list or create; * for all.
 apiGroups API groups; "" for the core group, * for all.
 resources Plural resource names; * for all.
 resourceNames Object names that the rule is limited to; empty for all.
SelfSubjectAccessReviewSpec SubjectAccessReviewSpec
 resourceAttributes The resource request to check.
 nonResourceAttributes The non-resource request to check.
 user Name of the user to check.
 groups The groups of the user.
 extra Additional user attributes from the authenticator.
 uid UID of the user.
SelfSubjectRulesReviewSpec
 namespace Namespace to list permissions for.
SubjectAccessReviewStatus
 allowed Whether the action is allowed.
 denied Whether the action is explicitly denied, rather than just not allowed.
 reason Explanation of the decision.
 evaluationError Error that occurred during authorization. The decision may still be valid.
SubjectRulesReviewStatus
 resourceRules The caller's permissions on resources.
 nonResourceRules The caller's permissions on non-resource URLs.
 incomplete Whether the lists may omit some permissions.
 evaluationError Error that occurred while listing the rules.
@rbac.v1
AggregationRule
 clusterRoleSelectors Label selectors for the ClusterRoles to aggregate.
ClusterRole
 aggregationRule Aggregates the rules of other ClusterRoles. If set, the controller overwrites rules.
PolicyRule
 verbs Allowed verbs, such as get, list or create; * for all.
 apiGroups API groups; "" for the core group, * for all.
 resources Plural resource names, such as pods or pods/log; * for all.
 resourceNames Object names that the rule is limited to; empty for all.
 nonResourceURLs Allowed non-resource URL paths, such as /metrics.
RoleRef
 apiGroup API group of the role: rbac.authorization.k8s.io.
 kind Kind of the role: Role or ClusterRole.
Subject
 kind Kind of the subject: User, Group or ServiceAccount.
 apiGroup API group of the subject: rbac.authorization.k8s.io, or empty for a ServiceAccount.
 namespace Namespace of a ServiceAccount subject.
@certificates.v1
CertificateSigningRequest: Requests an X.509 certificate from a signer.
ClusterTrustBundle: A cluster-wide set of CA certificates that Pods can mount.
PodCertificateRequest: A kubelet's request for a certificate for one of its Pods.
CertificateSigningRequestSpec
 request PKCS#10 request in PEM format, base64-encoded.
 signerName Signer that should issue the certificate.
 expirationSeconds Requested certificate lifetime in seconds.
 usages Requested key usages, such as client auth.
 username Name of the requesting user. Set by the server.
 uid UID of the requesting user. Set by the server.
 groups Groups of the requesting user. Set by the server.
 extra Additional attributes of the requesting user. Set by the server.
CertificateSigningRequestStatus
 certificate The issued certificate in PEM format, base64-encoded.
ClusterTrustBundleSpec
 signerName Signer that the bundle belongs to; may be empty.
 trustBundle CA certificates in PEM format.
PodCertificateRequestSpec
 signerName Signer that should issue the certificate.
 podName Name of the Pod that the certificate is for.
 podUID UID of the Pod.
 serviceAccountName Name of the Pod's ServiceAccount.
 serviceAccountUID UID of the Pod's ServiceAccount.
 nodeName Name of the Pod's node.
 nodeUID UID of the Pod's node.
 maxExpirationSeconds Maximum certificate lifetime in seconds.
 stubPKCS10Request PKCS#10 request that carries the public key and proves possession of the private key.
 unverifiedUserAnnotations Annotations from the Pod's author for the signer. The values are not verified.
PodCertificateRequestStatus
 certificateChain The issued certificate and its intermediates in PEM format.
 notBefore Start of the certificate's validity period.
 beginRefreshAt Time when the kubelet should start renewing the certificate.
 notAfter Time when the certificate expires.
@flowcontrol.v1
FlowSchema: Assigns matching API requests to a priority level.
PriorityLevelConfiguration: Defines the concurrency share and queuing behavior of a priority level.
ExemptPriorityLevelConfiguration LimitedPriorityLevelConfiguration
 nominalConcurrencyShares This level's share of the server's concurrency limit, relative to other levels.
 lendablePercent Percentage of this level's nominal concurrency that other levels may borrow.
 limitResponse How requests over the concurrency limit are handled.
 borrowingLimitPercent Maximum concurrency that this level may borrow, as a percentage of its nominal limit.
FlowDistinguisherMethod
 type How flows are distinguished: ByUser or ByNamespace.
FlowSchemaSpec
 priorityLevelConfiguration Priority level for matching requests.
 matchingPrecedence If several FlowSchemas match a request, the one with the lowest value wins.
 distinguisherMethod How requests are split into flows for fair queuing. If unset, they form one flow.
 rules Rules that select requests. At least one must match.
GroupSubject
 name Group name; * for all.
LimitResponse
 type Action for excess requests: Queue or Reject.
 queuing Queue settings, if type is Queue.
NonResourcePolicyRule
 verbs Lowercase HTTP methods to match; * for all.
 nonResourceURLs URL paths to match. A trailing * is a wildcard.
PolicyRulesWithSubjects
 subjects Users, groups and ServiceAccounts to match.
 resourceRules Resource requests to match.
 nonResourceRules Non-resource requests to match.
PriorityLevelConfigurationSpec
 type Limited or Exempt. Requests of an Exempt level are never queued.
 limited Settings used if type is Limited.
 exempt Settings used if type is Exempt.
QueuingConfiguration
 queues Number of queues in the priority level.
 handSize Number of queues that shuffle sharding assigns to each flow.
 queueLengthLimit Maximum number of requests per queue. Further requests are rejected.
ResourcePolicyRule
 verbs Verbs to match, such as get, list or create; * for all.
 apiGroups API groups; "" for the core group, * for all.
 resources Plural resource names; * for all.
 clusterScope Whether requests without a namespace match.
 namespaces Namespaces to match; * for all.
ServiceAccountSubject
 name ServiceAccount name; * for all in the namespace.
Subject
 kind Kind of the subject: User, Group or ServiceAccount.
 user User to match, if kind is User.
 group Group to match, if kind is Group.
 serviceAccount ServiceAccount to match, if kind is ServiceAccount.
UserSubject
 name Username; * for all.
@admissionregistration.v1
MutatingAdmissionPolicy: Modifies objects during admission with CEL expressions.
MutatingAdmissionPolicyBinding: Applies a MutatingAdmissionPolicy to resources and supplies its parameters.
MutatingWebhookConfiguration: Registers admission webhooks that can modify objects or reject requests.
ValidatingAdmissionPolicy: Validates requests during admission with CEL expressions.
ValidatingAdmissionPolicyBinding: Applies a ValidatingAdmissionPolicy to resources and supplies its parameters.
ValidatingWebhookConfiguration: Registers admission webhooks that can reject requests but not modify objects.
ApplyConfiguration
 expression CEL expression that returns a partial object to merge into the incoming object.
JSONPatch
 expression CEL expression that returns a JSON patch for the incoming object.
AuditAnnotation
 key Key of the audit annotation.
 valueExpression CEL expression for the annotation's value; null omits the annotation.
ExpressionWarning
 fieldRef Path of the field that contains the expression.
 warning The type checking warning.
MatchCondition
 expression CEL expression that must be true for a request to match.
MatchResources
 namespaceSelector Label selector for the namespaces to match.
 objectSelector Label selector for the objects to match.
 resourceRules Operations and resources to match. One matching rule is enough.
 excludeResourceRules Operations and resources to exclude.
 matchPolicy Exact, or Equivalent to also match the resource in other API versions.
MutatingAdmissionPolicyBindingSpec ValidatingAdmissionPolicyBindingSpec
 policyName Name of the policy to bind.
 paramRef Objects that supply the policy's parameters.
 matchResources Restricts the binding to a subset of the requests that the policy matches.
 validationActions Actions on a failed validation: Deny, Warn or Audit.
MutatingAdmissionPolicySpec ValidatingAdmissionPolicySpec
 paramKind Kind of the policy's parameter objects.
 matchConstraints Requests that the policy applies to.
 matchConditions CEL conditions that must all be true for the policy to apply.
 variables Named CEL values that the policy's expressions can reuse.
 mutations Mutations to apply, in order.
 validations CEL checks that a request must pass.
 failurePolicy Action if the policy cannot be evaluated: Fail or Ignore.
 auditAnnotations Annotations to add to the request's audit event.
 reinvocationPolicy Whether the policy runs again if a later admission step modifies the object: Never or IfNeeded.
ParamKind
 kind Kind of the parameter objects.
MutatingWebhook ValidatingWebhook
 name Fully qualified webhook name, such as check.example.com.
 clientConfig How to connect to the webhook.
 rules Operations and resources that the webhook is called for.
 failurePolicy Action if the webhook call fails: Fail or Ignore.
 matchPolicy Exact, or Equivalent to also match the resource in other API versions.
 namespaceSelector Label selector for the namespaces to match.
 objectSelector Label selector for the objects to match.
 sideEffects Side effects of calling the webhook: None or NoneOnDryRun.
 timeoutSeconds Timeout of a webhook call in seconds.
 admissionReviewVersions AdmissionReview versions that the webhook accepts. The API server uses the first it supports.
 reinvocationPolicy Whether the webhook runs again if a later admission step modifies the object: Never or IfNeeded.
 matchConditions CEL conditions that must all be true for the webhook to be called.
MutatingWebhookConfiguration ValidatingWebhookConfiguration
 webhooks The admission webhooks to register.
Mutation
 patchType Type of the mutation: ApplyConfiguration or JSONPatch.
 applyConfiguration The mutation, if patchType is ApplyConfiguration.
 jsonPatch The mutation, if patchType is JSONPatch.
RuleWithOperations NamedRuleWithOperations
 resourceNames Object names that the rule is limited to; empty for all.
 operations Operations to match: CREATE, UPDATE, DELETE or CONNECT; * for all.
 apiGroups API groups; "" for the core group, * for all.
 apiVersions API versions; * for all.
 resources Plural resource names, such as pods or pods/exec; * for all resources, */* to include subresources.
 scope Resource scope: Cluster, Namespaced, or * for both.
ParamRef
 name Name of a single parameter object.
 namespace Namespace of the parameter objects. Defaults to the request's namespace.
 selector Label selector for the parameter objects.
 parameterNotFoundAction Action if no parameter object is found: Allow or Deny.
ServiceReference
 path URL path of the webhook.
 port Service port. Defaults to 443.
TypeChecking
 expressionWarnings Type checking warnings, per expression.
ValidatingAdmissionPolicyStatus
 typeChecking Results of type checking the policy's expressions.
Validation
 expression CEL expression that must be true for the request to pass.
 message Error message for a failed validation.
 reason Status reason for a failed validation, such as Invalid or Forbidden.
 messageExpression CEL expression that returns the error message.
Variable
 name Variable name. Expressions refer to it as variables.NAME.
 expression CEL expression that computes the value.
WebhookClientConfig
 url HTTPS URL of the webhook. Set either url or service.
 service Service that exposes the webhook.
 caBundle CA certificates in PEM format that verify the webhook's serving certificate.
@apiextensions
ConversionReview: The request to a conversion webhook and its response.
CustomResourceColumnDefinition
 name Column heading.
 type Column type: string, integer, number, boolean or date.
 format OpenAPI format that tells clients how to display the value.
 description Description of the column.
 priority Columns with priority 0 are always shown, others only in wide output.
 jsonPath JSONPath of the column's value in the object.
CustomResourceConversion
 strategy Conversion strategy: None, which changes only apiVersion, or Webhook.
 webhook The conversion webhook, if strategy is Webhook.
CustomResourceDefinitionNames
 plural Plural resource name, used in URLs.
 singular Singular resource name. Defaults to the lowercase kind.
 shortNames Short names for kubectl.
 kind Kind of the custom resource.
 listKind Kind of the resource's lists. Defaults to the kind with the suffix List.
 categories Categories that kubectl get lists the resource under, such as all.
CustomResourceDefinitionSpec
 group API group of the custom resource.
 names Resource and kind names of the custom resource.
 scope Resource scope: Cluster or Namespaced.
 versions API versions of the custom resource.
 conversion How objects are converted between versions.
 preserveUnknownFields Deprecated; must be false.
CustomResourceDefinitionStatus
 acceptedNames Names under which the resource is actually served.
 storedVersions Versions in which objects are or were stored.
CustomResourceDefinitionVersion
 name Version name, such as v1beta1.
 served Whether the API serves this version.
 storage Whether objects are stored in this version. Must be true for exactly one version.
 deprecated Whether requests to this version return a deprecation warning.
 deprecationWarning Custom text for the deprecation warning.
 schema Schema for validating, pruning and defaulting objects.
 subresources Enables the status and scale subresources.
 additionalPrinterColumns Additional columns for kubectl get.
 selectableFields Fields that can be used in field selectors.
CustomResourceSubresourceScale
 specReplicasPath JSONPath of the desired replica count, such as .spec.replicas.
 statusReplicasPath JSONPath of the observed replica count.
 labelSelectorPath JSONPath of the Pod label selector in string form.
CustomResourceSubresources
 status Enables the /status subresource. Status can then be written only through it.
 scale Enables the /scale subresource and maps its fields.
CustomResourceValidation
 openAPIV3Schema OpenAPI v3 schema of the custom resource.
ExternalDocumentation
 description Summary of the linked documentation.
 url URL of the documentation.
JSONSchemaProps
 id Not supported.
 $schema Not supported.
 $ref Not supported.
 description Description of the field, shown by kubectl explain.
 type Value type: object, array, string, integer, number or boolean.
 format Format of a string or number, such as date-time.
 title Human-readable title.
 default Value to use if the field is omitted.
 maximum Upper bound of a number.
 exclusiveMaximum Whether the number must be smaller than maximum.
 minimum Lower bound of a number.
 exclusiveMinimum Whether the number must be larger than minimum.
 maxLength Maximum string length in characters.
 minLength Minimum string length in characters.
 pattern Regular expression that a string must match.
 maxItems Maximum number of array items.
 minItems Minimum number of array items.
 uniqueItems Must be false. Use x-kubernetes-list-type: set instead.
 multipleOf A number must be a multiple of this value.
 enum Allowed values.
 maxProperties Maximum number of properties.
 minProperties Minimum number of properties.
 required Names of the required properties.
 items Schema of the array's items.
 allOf The value must match all of these schemas.
 oneOf The value must match exactly one of these schemas.
 anyOf The value must match at least one of these schemas.
 not The value must not match this schema.
 properties Schemas of the object's properties, by name.
 additionalProperties Schema of properties that are not listed in properties.
 patternProperties Not supported.
 dependencies Not supported.
 additionalItems Not supported.
 definitions Not supported.
 externalDocs Link to external documentation.
 example An example value.
 nullable Whether the value can be null.
 x-kubernetes-preserve-unknown-fields Whether fields outside the schema are kept instead of pruned.
 x-kubernetes-embedded-resource Whether the value is a Kubernetes object with apiVersion, kind and metadata.
 x-kubernetes-int-or-string Whether the value can be an integer or a string.
 x-kubernetes-list-map-keys Properties that uniquely identify the items of a list of type map.
 x-kubernetes-list-type How server-side apply merges the list: atomic, set or map.
 x-kubernetes-map-type How server-side apply merges the object: granular or atomic.
 x-kubernetes-validations CEL validation rules for the value.
SelectableField
 jsonPath JSONPath of the field, such as .spec.color.
ServiceReference
 path URL path of the webhook.
 port Service port. Defaults to 443.
ValidationRule
 rule CEL expression that must be true; self is the value being validated.
 message Error message for a failed validation.
 messageExpression CEL expression that returns the error message.
 reason Reason for a failed validation, such as FieldValueInvalid.
 fieldPath Path of the field to report in the error.
 optionalOldSelf Whether a transition rule also runs without an old value. If true, oldSelf is a CEL optional.
WebhookClientConfig
 url HTTPS URL of the webhook. Set either url or service.
 service Service that exposes the webhook.
 caBundle CA certificates in PEM format that verify the webhook's serving certificate.
WebhookConversion
 clientConfig How to connect to the webhook.
 conversionReviewVersions ConversionReview versions that the webhook accepts.
@apiregistration.v1
APIService: Registers the server for an API group version with the aggregation layer.
APIServiceSpec
 service Service of the extension API server. If unset, the API is served locally.
 group API group to serve.
 version API version to serve.
 insecureSkipTLSVerify Whether to skip verifying the extension API server's certificate.
 caBundle CA certificates in PEM format that verify the extension API server's certificate.
 groupPriorityMinimum Minimum priority of the group. Clients prefer groups with higher values.
 versionPriority Priority of the version within its group. Higher values come first.
ServiceReference
 port Service port. Defaults to 443.
`
