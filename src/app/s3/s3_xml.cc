#include "s3/s3_xml.h"

#include <pugixml.hpp>
#include <sstream>

namespace kindred {
namespace {

// Empty if it is malformed.
pugi::xml_document ParseXml(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(),
                            pugi::parse_default | pugi::parse_ws_pcdata_single,
                            pugi::encoding_utf8))
    document.reset();
  return document;
}

}  // namespace

bool IsWellFormedXml(std::string_view xml) { return !ParseXml(xml).document_element().empty(); }

std::optional<S3Error> ParseS3Error(std::string_view xml) {
  const pugi::xml_document document = ParseXml(xml);
  const pugi::xml_node of_sts = document.child("ErrorResponse");
  const pugi::xml_node error = (of_sts.empty() ? document.root() : of_sts).child("Error");
  if (error.empty()) return std::nullopt;
  return S3Error{error.child_value("Code"), error.child_value("Message")};
}

std::optional<S3Listing> ParseS3Listing(std::string_view xml) {
  const pugi::xml_document document = ParseXml(xml);
  const pugi::xml_node uploads = document.child("ListMultipartUploadsResult");
  const pugi::xml_node root = uploads.empty() ? document.child("ListBucketResult") : uploads;
  if (root.empty()) return std::nullopt;
  S3Listing listing;
  for (const pugi::xml_node entry : root.children(uploads.empty() ? "Contents" : "Upload"))
    listing.entries.push_back({entry.child_value("Key"), entry.child_value("UploadId")});
  if (!root.child("IsTruncated").text().as_bool()) return listing;
  listing.next = {{"continuation-token", root.child_value("NextContinuationToken")},
                  {"key-marker", root.child_value("NextKeyMarker")},
                  {"upload-id-marker", root.child_value("NextUploadIdMarker")}};
  std::erase_if(listing.next, [](const auto& parameter) { return parameter.second.empty(); });
  if (listing.next.empty()) return std::nullopt;
  return listing;
}

TemporaryCredentials ParseStsCredentials(std::string_view xml) {
  const pugi::xml_document document = ParseXml(xml);
  const pugi::xml_node found =
      document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
  return {{found.child_value("AccessKeyId"), found.child_value("SecretAccessKey"),
           found.child_value("SessionToken")},
          found.child_value("Expiration")};
}

std::optional<std::string> ParseUploadId(std::string_view xml) {
  std::string id = ParseXml(xml).child("InitiateMultipartUploadResult").child_value("UploadId");
  if (id.empty()) return std::nullopt;
  return id;
}

std::string EncodePartList(const std::vector<std::string>& etags) {
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("CompleteMultipartUpload");
  root.append_attribute("xmlns") = "http://s3.amazonaws.com/doc/2006-03-01/";
  for (size_t i = 0; i < etags.size(); ++i) {
    pugi::xml_node part = root.append_child("Part");
    part.append_child("ETag").text() = etags[i].c_str();
    part.append_child("PartNumber").text() = i + 1;
  }
  std::ostringstream xml;
  document.save(xml, "", pugi::format_raw | pugi::format_no_declaration);
  return xml.str();
}

bool IsUploadResult(std::string_view xml) {
  return !ParseXml(xml).child("CompleteMultipartUploadResult").empty();
}

}  // namespace kindred
