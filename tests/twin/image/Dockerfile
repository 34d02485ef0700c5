FROM scratch AS box
COPY busybox program probe /bin/
COPY echo /cgi-bin/
RUN ["/bin/busybox", "--install", "-s", "/bin"]
RUN mkdir -m 1777 /tmp /scratch /own && mkdir /rows /modules /declared && chown 70:71 /rows /modules /declared && \
	printf 'root:x:0:0::/root:/bin/sh\napp:x:70:71::/home/app:/bin/sh\n' >/etc/passwd && \
	printf 'root:x:0:\napp:x:71:\nmail:x:8:app\n' >/etc/group
ARG VERSION
RUN echo $VERSION | tee /version /rows/version /modules/version /declared/version
ENV FROM_IMAGE=yes
CMD ["program"]

FROM box AS declared
USER app
WORKDIR /declared
VOLUME /declared
EXPOSE 8080
