/* SPDX-License-Identifier: Apache-2.0 */
/* Cosmos' errors, one per row. The name is the "type" of the response. */
#pragma once

#define COSMOS_ERRORS(X) \
	/* constant                           status  type */ \
	X(COSMOS_AMBIGUOUS_APP_ID,               400, "AmbiguousAppId") \
	X(COSMOS_APP_ID_CHANGED,                 400, "AppIdChanged") \
	X(COSMOS_BAD_VERSION_UPDATE,             400, "BadVersionUpdate") \
	X(COSMOS_CONCURRENT_ACCESS,              400, "ConcurrentAccess") \
	X(COSMOS_CUSTOM_MANAGER_ERROR,           400, "CustomPackageManagerError") \
	X(COSMOS_CUSTOM_MANAGER_NOT_FOUND,       400, "CustomPackageManagerNotFound") \
	X(COSMOS_JSON_DECODING,                  400, "JsonDecodingError") \
	X(COSMOS_JSON_PARSING,                   400, "JsonParsingError") \
	X(COSMOS_JSON_SCHEMA_MISMATCH,           400, "JsonSchemaMismatch") \
	X(COSMOS_MARATHON_APP_NOT_FOUND,         400, "MarathonAppNotFound") \
	X(COSMOS_MARATHON_BAD_GATEWAY,           502, "MarathonBadGateway") \
	X(COSMOS_MARATHON_BAD_RESPONSE,          400, "MarathonBadResponse") \
	X(COSMOS_MARATHON_GENERIC,               500, "MarathonGenericError") \
	X(COSMOS_TEMPLATE_MUST_BE_JSON_OBJECT,   400, "MarathonTemplateMustBeJsonObject") \
	X(COSMOS_FORBIDDEN,                      403, "Forbidden") \
	X(COSMOS_GENERIC_HTTP,                   400, "GenericHttpError") \
	X(COSMOS_INCOMPLETE_UNINSTALL,           503, "IncompleteUninstall") \
	X(COSMOS_MULTIPLE_FRAMEWORK_IDS,         400, "MultipleFrameworkIds") \
	X(COSMOS_OPTIONS_NOT_ALLOWED,            400, "OptionsNotAllowed") \
	X(COSMOS_OPTIONS_NOT_STORED,             400, "OptionsNotStored") \
	X(COSMOS_PACKAGE_ALREADY_INSTALLED,      409, "PackageAlreadyInstalled") \
	X(COSMOS_PACKAGE_NOT_FOUND,              400, "PackageNotFound") \
	X(COSMOS_PACKAGE_NOT_INSTALLED,          400, "PackageNotInstalled") \
	X(COSMOS_REPO_NAME_OR_URI_MISSING,       400, "RepoNameOrUriMissing") \
	X(COSMOS_REPOSITORY_ADD_INDEX,           400, "RepositoryAddIndexOutOfBounds") \
	X(COSMOS_REPOSITORY_ALREADY_PRESENT,     400, "RepositoryAlreadyPresent") \
	X(COSMOS_REPOSITORY_NOT_PRESENT,         400, "RepositoryNotPresent") \
	X(COSMOS_REPOSITORY_URI_CONNECTION,      400, "RepositoryUriConnection") \
	X(COSMOS_REPOSITORY_URI_SYNTAX,          400, "RepositoryUriSyntax") \
	X(COSMOS_SERVICE_UNAVAILABLE,            503, "ServiceUnavailable") \
	X(COSMOS_TEMPLATE_NOT_FOUND,             400, "ServiceMarathonTemplateNotFound") \
	X(COSMOS_UNINSTALL_NON_EXISTENT,         400, "UninstallNonExistentAppForPackage") \
	X(COSMOS_UNSUPPORTED_CONTENT_TYPE,       400, "UnsupportedContentType") \
	X(COSMOS_UNIVERSE_CLIENT_HTTP,           500, "UniverseClientHttpError") \
	X(COSMOS_NEW_REPOSITORY_HTTP,            400, "UniverseClientHttpError") \
	X(COSMOS_UNSUPPORTED_REPOSITORY_URI,     400, "UnsupportedRepositoryUri") \
	X(COSMOS_VERSION_NOT_FOUND,              400, "VersionNotFound") \
	X(COSMOS_VIRTUAL_NAME_TAKEN,             400, "VirtualNameTaken")

#define COSMOS_ENUM(constant, status, type) constant,
enum cosmos_error { COSMOS_OK, COSMOS_ERRORS(COSMOS_ENUM) };
